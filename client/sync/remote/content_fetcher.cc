#include "client/sync/remote/content_fetcher.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/sync/feed.h"
#include "client/sync/names.h"
#include "client/sync/remote/caller.h"
#include "client/sync/remote/outline.h"
#include "client/sync/remote/responses.h"
#include "client/sync/remote/work.h"

namespace gabion::sync::remote {
namespace {

constexpr Duration kSilenceBeforeReconnect = std::chrono::seconds(3);
constexpr Duration kFetchSilenceMax = std::chrono::seconds(10);  // on a new connection
constexpr Duration kFirstFetchPause = std::chrono::milliseconds(100);
constexpr Duration kFetchPauseMax = std::chrono::seconds(1);
constexpr Duration kFetchRetryTime = std::chrono::seconds(3);
constexpr Duration kNetworkChangeTime = std::chrono::seconds(9);
constexpr Duration kResumeTime = std::chrono::seconds(30);
constexpr WallMicros kSuspendMicrosMin = 15'000'000;

Error not_fetching() { return {Errc::unavailable, "The folder is not connected to the server."}; }

Request content_request(const std::string& disk, const Source& source) {
  Request request("GET", api_path(disk, "content"), Access::read);
  request.query = {{"node", id_text(source.node)}, {"content", source.content}};
  if (!source.locator.empty()) request.query.insert({{"locator", source.locator.substr(1)}, {"name", source.name}});
  if (source.locator.starts_with(kWithDigest)) request.query["digest"] = digest_text(source.digest);
  request.obeys_limits = true;
  return request;
}

// Leaves in `range` what is still missing.
Outcome<> attempt_range(Caller& caller, Request request, Fetcher::Range& range, const Fetcher::Receiver& receive) {
  const std::string span = fmt::format("{}-{}", range.offset, range.offset + range.length - 1);
  const std::string expected = fmt::format("bytes {}/{}", span, range.file_size);
  request.headers["range"] = "bytes=" + span;
  request.receive = [&](const Response& response, ByteView bytes) -> Outcome<> {
    if (response.revision.empty()) return explain_foreign(caller.server().origin, response.status, {});
    if (response.range.empty()) return Failure(Errc::unavailable, "A proxy in front of the server ignores the Range header.");
    // A restored server has given the content id to a file of another size.
    if (!response.range.ends_with(expected.substr(expected.find('/')))) return explain({404, "NoSuchVersion", {}}, Access::read);
    if (response.range != expected || bytes.size() > range.length) return malformed_response();
    range.offset += bytes.size();
    range.length -= bytes.size();
    TRY_OK(receive(request.query.contains("digest") ? std::string_view() : response.etag, bytes));
    return {};
  };
  const Outcome<Response> response = caller.attempt(request);
  if (!response && (range.length != 0 || !response.error().is_transient)) return response.error();
  if (range.length != 0) return transient("The server sent only a part of the file.");
  return {};
}

Error fetch_error(const Failure& failure) {
  if (failure.reason == "NoSuchVersion" || failure.reason == "InvalidRange") {
    return {Errc::not_found, "The server no longer has the content of this file."};
  }
  return {failure.code == Errc::denied ? Errc::denied : Errc::unavailable, failure.message};
}

}  // namespace

struct ContentFetcher::Line {
  explicit Line(std::shared_ptr<Upstream> to) : upstream(std::move(to)), caller(*upstream, 2) {}

  Result<> fetch(Request request, Range range, const Receiver& receive, ContentFetcher& fetcher) {
    if (auto outage = upstream->reachability.outage()) return *std::move(outage);
    const Clock& clock = upstream->clock;
    TimePoint active_at = clock.now();
    Duration pause = kFirstFetchPause;
    Result<> received;
    const Receiver note_and_receive = [&](std::string_view etag, ByteView bytes) {
      received = receive(etag, bytes);
      active_at = clock.now();
      pause = kFirstFetchPause;
      return received;
    };
    request.stall_timeout = kSilenceBeforeReconnect;
    for (;; pause = std::min(2 * pause, kFetchPauseMax)) {
      const Outcome<> fetched = attempt_range(caller, request, range, note_and_receive);
      if (fetched) upstream->reachability.note_answer();
      if (fetched || !received) return received;
      const Failure& failure = fetched.error();
      const Duration silence = clock.now() - active_at;
      const bool may_be_roaming = failure.is_of_network() && !upstream->reachability.is_failing();
      // However long a connection was silent, a new one is tried.
      const bool repeats = pause == kFirstFetchPause || silence < (may_be_roaming ? kNetworkChangeTime : kFetchRetryTime) ||
                           (may_be_roaming && fetcher.has_just_resumed());
      request.stall_timeout =
          std::clamp(kSilenceBeforeReconnect + kFetchSilenceMax - silence, kSilenceBeforeReconnect, kFetchSilenceMax);
      const bool is_suspended = failure.reason == kSuspendedAccount;
      if (failure.is_transient && repeats && !is_suspended && caller.connection().sleep(pause)) continue;
      // One file that the server cannot read says nothing about the others.
      if (failure.is_of_network() || is_suspended) upstream->reachability.note_failure(active_at, failure);
      return fetch_error(failure);
    }
  }

  std::shared_ptr<Upstream> upstream;
  Caller caller;
  bool is_taken = false;
};

ContentFetcher::ContentFetcher(std::string disk, Traffic& traffic, const Clock& clock)
    : disk_(std::move(disk)), traffic_(traffic), clock_(clock), upstream_(not_fetching()) {}

ContentFetcher::~ContentFetcher() = default;

void ContentFetcher::set_server(const Result<Server>& server, std::string subfolder) {
  const std::lock_guard lock(mutex_);
  subfolder_ = std::move(subfolder);
  if (server) {
    upstream_ = std::shared_ptr<Upstream>(new Upstream{*server, traffic_, clock_});
  } else {
    upstream_ = server.error();
  }
}

void ContentFetcher::watch_for_suspend() {
  const std::lock_guard lock(mutex_);
  const WallMicros now = clock_.wall();
  if (now > std::exchange(watched_at_, now) + kSuspendMicrosMin) patient_until_ = clock_.now() + kResumeTime;
}

bool ContentFetcher::has_just_resumed() {
  watch_for_suspend();
  const std::lock_guard lock(mutex_);
  return clock_.now() < patient_until_;
}

void ContentFetcher::stop() {
  const std::lock_guard lock(mutex_);
  upstream_ = not_fetching();
  for (Line& line : lines_) line.caller.connection().interrupt();
}

Result<ContentFetcher::Line*> ContentFetcher::take_line() {
  const std::lock_guard lock(mutex_);
  if (!upstream_) return upstream_.error();
  std::erase_if(lines_, [&](const Line& line) { return !line.is_taken && line.upstream != *upstream_; });
  const auto idle = std::ranges::find(lines_, false, &Line::is_taken);
  Line& line = idle == lines_.end() ? lines_.emplace_back(*upstream_) : *idle;
  line.is_taken = true;
  return &line;
}

Result<> ContentFetcher::fetch(const Source& source, Range range, const Receiver& receive) {
  TRY(Line* const line, take_line());
  Result<> result = line->fetch(content_request(disk_, source), range, receive, *this);
  const std::lock_guard lock(mutex_);
  line->is_taken = false;
  return result;
}

std::vector<std::optional<std::string>> ContentFetcher::fetch_together(const std::vector<SmallFile>& files) {
  std::vector<std::optional<std::string>> contents(files.size());
  const Result<Line*> line = take_line();
  if (!line) return contents;
  std::unique_lock lock(mutex_);
  std::vector<Job> jobs(files.size());
  for (std::size_t i = 0; i < files.size(); ++i) {
    jobs[i].path = join_path(subfolder_, files[i].path);
    jobs[i].digest = files[i].digest;
  }
  lock.unlock();
  if (!(*line)->upstream->reachability.outage()) contents = fetch_contents(disk_, (*line)->caller, jobs);
  lock.lock();
  (*line)->is_taken = false;
  return contents;
}

}  // namespace gabion::sync::remote
