#include "client/sync/remote/content_fetcher.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/sync/remote/caller.h"
#include "client/sync/remote/outline.h"
#include "client/sync/remote/responses.h"

namespace gabion::sync::remote {
namespace {

constexpr Duration kFetchSilenceMax = std::chrono::seconds(10);
constexpr Duration kFirstFetchPause = std::chrono::milliseconds(100);
constexpr Duration kFetchRetryTime = std::chrono::seconds(3);

Error not_fetching() { return {Errc::unavailable, "The folder is not connected to the server."}; }

Request content_request(const std::string& disk, const Source& source) {
  Request request("GET", api_path(disk, "content"), Access::read);
  request.query = {{"node", id_text(source.node)}, {"content", source.content}, {"name", source.name}};
  if (!source.locator.empty()) request.query["locator"] = source.locator.substr(1);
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
  explicit Line(std::shared_ptr<Upstream> to) : upstream(std::move(to)), caller(*upstream, 0) {}

  Result<> fetch(Request request, Range range, const Receiver& receive) {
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
    for (;; pause *= 2) {
      request.stall_timeout = active_at + kFetchSilenceMax - clock.now();
      const Outcome<> fetched = attempt_range(caller, request, range, note_and_receive);
      if (fetched) upstream->reachability.note_answer();
      if (fetched || !received) return received;
      const Failure& failure = fetched.error();
      if (failure.is_transient && clock.now() - active_at < kFetchRetryTime && caller.connection().sleep(pause)) continue;
      // One file that the server cannot read says nothing about the others.
      if (failure.is_transient && failure.reason.empty()) upstream->reachability.note_failure(active_at, failure);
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

void ContentFetcher::set_server(const Result<Server>& server) {
  const std::lock_guard lock(mutex_);
  if (server) {
    upstream_ = std::shared_ptr<Upstream>(new Upstream{*server, traffic_, clock_});
  } else {
    upstream_ = server.error();
  }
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
  Result<> result = line->fetch(content_request(disk_, source), range, receive);
  const std::lock_guard lock(mutex_);
  line->is_taken = false;
  return result;
}

}  // namespace gabion::sync::remote
