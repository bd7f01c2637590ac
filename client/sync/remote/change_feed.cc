#include "client/sync/remote/change_feed.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "client/sync/filter.h"
#include "client/sync/remote/responses.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

// The engine's thread waits for these requests and has retries of its own.
constexpr int kFeedRetries = 1;
constexpr std::chrono::seconds kFeedStall(30);
constexpr std::chrono::seconds kLongPoll(50);
constexpr Duration kPollPauseMin = std::chrono::seconds(1);
constexpr Duration kPollPauseMax = std::chrono::seconds(15);

Error feed_error(const Failure& failure) {
  const bool is_known = failure.code == Errc::denied || failure.code == Errc::not_found;
  return {is_known ? failure.code : Errc::unavailable, failure.message, {.reason = failure.reason}};
}

}  // namespace

Outcome<std::optional<RestorePoint>> ask_restore_point(Caller& caller, std::string_view disk, const std::string& cursor) {
  Request request("GET", api_path(disk, "restore-point"), Access::read);
  request.query["cursor"] = cursor;
  const auto document = caller.send_for_json(request);
  std::optional<RestorePoint> point;
  if (document) {
    TRY(point, read_restore_point(*document));
  } else if (document.error().reason != "ForeignCursor") {
    return document.error();
  }
  return point;
}

Outcome<FeedPage> explain_refused_cursor(Caller& caller, std::string_view disk, const std::string& cursor,
                                         const Failure& failure) {
  std::optional<FeedPage> page = refused_page(failure);
  if (!page) return failure;
  if (page->refusal != FeedPage::Refusal::foreign) {
    TRY(const auto point, ask_restore_point(caller, disk, cursor));
    page->hides_restore = point && point->later == RestorePoint::Later::left_out;
    return *std::move(page);
  }
  TRY(page->restore, ask_restore_point(caller, disk, cursor));
  if (!page->restore && failure.reason != "ForeignCursor") return failure;
  return *std::move(page);
}

ChangeFeed::ChangeFeed(Upstream& upstream, std::string disk, Rng& rng, std::function<void()> wake, bool wants_locators)
    : clock_(upstream.clock),
      facts_(upstream.facts),
      disk_(std::move(disk)),
      wake_(std::move(wake)),
      wants_locators_(wants_locators),
      ids_(rng),
      reader_(upstream, kFeedRetries),
      poller_(upstream, 0),
      thread_([this] { watch(); }) {}

ChangeFeed::~ChangeFeed() {
  stop();
  thread_.join();
}

void ChangeFeed::stop() {
  const std::lock_guard lock(mutex_);
  reader_.connection().interrupt();
  poller_.connection().interrupt();
  has_changed_.notify_all();
}

Request ChangeFeed::feed_request(std::string_view route) const {
  Request request("GET", api_path(disk_, route), Access::read);
  request.query["limit"] = "2000";  // so that a page of the longest names fits a response
  if (wants_locators_) request.query["locators"] = "true";
  request.stall_timeout = kFeedStall;
  return request;
}

Result<ListingPage> ChangeFeed::list(const std::string& page) {
  TRY_OK(check_release());
  Request request = feed_request("nodes");
  if (!page.empty()) request.query["page"] = page;
  const auto document = reader_.send_for_json(request);
  if (!document) return feed_error(document.error());
  TRY(ListingPage listing, read_listing(*document));
  if (!page.empty() && listing.next == page) return malformed_response();
  return listing;
}

Result<FeedPage> ChangeFeed::changes(const std::string& cursor) {
  TRY_OK(check_release());
  Request request = feed_request("changes");
  request.query["cursor"] = cursor;
  const auto document = reader_.send_for_json(request);
  if (!document) return read_refusal(cursor, document.error());
  TRY(FeedPage page, read_changes(*document));
  if (page.cursor != cursor) return page;
  if (page.more || !page.changes.empty()) return malformed_response();
  // The news was a failure that is over. If it was a change that came after this response, the next poll finds it again.
  const std::lock_guard lock(mutex_);
  if (watched_ == cursor) has_news_ = false;
  has_changed_.notify_all();
  return page;
}

Result<FeedPage> ChangeFeed::read_refusal(const std::string& cursor, const Failure& failure) {
  auto page = explain_refused_cursor(reader_, disk_, cursor, failure);
  if (!page) return feed_error(page.error());
  return *std::move(page);
}

Result<> ChangeFeed::check_release() {
  const Outcome<> checked = reader_.check_release();
  return checked ? Result<>() : feed_error(checked.error());
}

Result<std::optional<RestorePoint>> ChangeFeed::restore_point(const std::string& cursor) {
  auto point = ask_restore_point(reader_, disk_, cursor);
  if (!point) return feed_error(point.error());
  return *std::move(point);
}

Result<FeedPage> ChangeFeed::states_before(const std::string& cursor) {
  Request request = feed_request("changes");
  request.query["cursor"] = cursor;
  request.query["before"] = "true";
  const auto document = reader_.send_for_json(request);
  if (!document) return read_refusal(cursor, document.error());
  TRY(FeedPage page, read_changes(*document));
  if (page.more && page.cursor == cursor) return malformed_response();
  return page;
}

Result<std::vector<RemoteNode>> ChangeFeed::history(const std::string& path) {
  Request request("GET", api_path(disk_, "history"), Access::read);
  request.query["path"] = path;
  request.stall_timeout = kFeedStall;
  std::vector<RemoteNode> versions;
  const auto document = reader_.send_for_json(request);
  if (!document && (document.error().is_transient || document.error().code == Errc::cancelled))
    return feed_error(document.error());
  if (!document) return versions;
  TRY(EntryPage page, read_entries(*document, "versions"));
  for (DiskEntry& entry : page.entries) versions.push_back(std::move(entry.node));
  return versions;
}

Result<std::string> ChangeFeed::read_version(const std::string& path, const std::string& revision) {
  Request request("GET", object_path(disk_, path), Access::read);
  request.query["versionId"] = revision;
  auto response = reader_.send(request);
  if (!response) {
    const Failure& failure = response.error();
    if (failure.is_transient || failure.code == Errc::cancelled) return Error(Errc::unavailable, failure.message);
    return Error(failure.reason == "AccessDenied" ? Errc::denied : Errc::invalid, failure.message);
  }
  if (response->revision != revision) return Error(Errc::invalid, malformed_response().message);
  return std::move(response->body);
}

Result<std::vector<std::string>> ChangeFeed::approvals() {
  TRY(const json::object document, reader_.send_for_json(Request("GET", api_path(disk_, "approvals"), Access::read)));
  return read_approvals(document);
}

Result<> ChangeFeed::send_approval(const std::string& approval) {
  Request request("POST", api_path(disk_, "approvals"), Access::read);
  request.body = Body(json::serialize(json::object{{"approval", base64_encode(as_bytes(approval))}}));
  const auto sent = reader_.send_for_json(request);
  return sent ? Result<>() : feed_error(sent.error());
}

// A refusal is harmless: the feed tells if the folder is gone.
Result<> ChangeFeed::keep_folder(const std::string& id) {
  Request request("POST", api_path(disk_, "operations"), Access::read);
  json::array operations;
  operations.push_back(json::object{{"op", "keep"}, {"node", id_text(id)}});
  request.body = Body(json::serialize(json::object{{"operations", std::move(operations)}}));
  const auto sent = reader_.send_for_json(request);
  return sent || !sent.error().is_transient ? Result<>() : feed_error(sent.error());
}

// A poll that is waiting with an earlier cursor stays: any change ends it too.
bool ChangeFeed::has_news(const std::string& cursor) {
  const std::lock_guard lock(mutex_);
  if (cursor != watched_) {
    watched_ = cursor;
    has_news_ = false;
    has_changed_.notify_all();
  }
  return has_news_;
}

Outcome<bool> ChangeFeed::poll(const std::string& cursor, bool waits) {
  Request request = feed_request("changes");
  request.query["cursor"] = cursor;
  request.query["limit"] = "1";
  if (waits) request.query["wait"] = std::to_string(kLongPoll.count());
  if (waits) request.stall_timeout += kLongPoll;
  TRY(const json::object document, poller_.send_for_json(request));
  TRY(const FeedPage page, read_changes(document));
  return page.more || !page.changes.empty();
}

void ChangeFeed::watch() {
  Connection& connection = poller_.connection();
  bool is_failing = false;  // then the polls go on, to tell the engine when the server is back
  Duration pause = kPollPauseMin;
  while (true) {
    std::unique_lock lock(mutex_);
    has_changed_.wait(lock, [&] { return connection.is_interrupted() || is_failing || (!watched_.empty() && !has_news_); });
    const std::string cursor = watched_;
    lock.unlock();

    const TimePoint began = clock_.now();
    const Outcome<bool> changed = poll(cursor, !is_failing);
    if (connection.is_interrupted()) return;
    const bool is_back = std::exchange(is_failing, !changed) && changed;
    const bool is_quiet = changed && !*changed && !is_back;

    lock.lock();
    const bool is_fresh = !is_quiet && cursor == watched_ && !std::exchange(has_news_, true);
    lock.unlock();
    if (is_fresh || is_back) wake_();
    // A server that fails or does not wait is not asked in a tight loop.
    if (is_quiet || is_failing) connection.sleep(began + (is_failing ? pause : kPollPauseMin) - clock_.now());
    pause = is_failing ? std::min(pause * 2, kPollPauseMax) : kPollPauseMin;
  }
}

}  // namespace gabion::sync::remote
