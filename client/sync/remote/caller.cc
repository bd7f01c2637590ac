#include "client/sync/remote/caller.h"

#include <fmt/format.h>

#include "client/sync/remote/responses.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

constexpr Duration kOutage = std::chrono::seconds(3);
constexpr Duration kFirstPause = std::chrono::milliseconds(200);
constexpr int kPauseGrowth = 3;
constexpr Duration kRetryTimeMax = std::chrono::seconds(15);
constexpr std::chrono::seconds kReleaseCheckStall(30);
constexpr WallMicros kIdleSocketMicros = 60'000'000;

// The value of the first attempt that succeeds.
template <class T, class Attempt>
Outcome<T> retry_for(Caller& caller, const Attempt& attempt) {
  T value;
  TRY_OK(caller.retry([&]() -> Outcome<> {
    TRY(value, attempt());
    return {};
  }));
  return value;
}

}  // namespace

void Reachability::note_answer() {
  const std::lock_guard lock(mutex_);
  answered_at_ = clock_.now();
}

void Reachability::note_failure(TimePoint began, const Error& error) {
  const std::lock_guard lock(mutex_);
  if (answered_at_ > began) return;
  failed_at_ = clock_.now();
  error_ = error;
}

std::optional<Error> Reachability::outage() const {
  const std::lock_guard lock(mutex_);
  return failed_at_ > answered_at_ && clock_.now() < failed_at_ + kOutage ? std::optional(error_) : std::nullopt;
}

bool Reachability::is_failing() const {
  const std::lock_guard lock(mutex_);
  return failed_at_ > answered_at_;
}

TimePoint Reachability::last_failure() const {
  const std::lock_guard lock(mutex_);
  return failed_at_;
}

std::string api_path(std::string_view disk, std::string_view route) {
  return fmt::format("/_disk/v1/{}{}{}", percent_encode(disk, Slash::encode), disk.empty() ? "" : "/", route);
}

std::string object_path(std::string_view disk, std::string_view path) {
  return fmt::format("/{}/{}", percent_encode(disk, Slash::encode), percent_encode(path, Slash::keep));
}

// Every Gabion server accepts the region us-east-1.
Caller::Caller(Upstream& upstream, int retries)
    : upstream_(upstream),
      retries_(retries),
      signer_({server().access_key, server().secret_key, "us-east-1", server().session_token}),
      connection_(upstream.server, upstream.traffic, upstream.clock) {}

Outcome<Response> Caller::attempt(const Request& request) {
  TRY(Response response, sign_and_perform(request));
  const auto is_skewed = [&] {
    const auto refusal = parse_refusal(response.status, response.body);
    return refusal && refusal->code == "RequestTimeTooSkewed";
  };
  if (const auto there = parse_http_date(response.date); there && is_skewed()) {
    upstream_.clock_lead_us = static_cast<std::int64_t>(*there - upstream_.clock.wall());
    TRY(response, sign_and_perform(request));
  }
  if (response.status / 100 == 2) return response;
  const auto refusal = parse_refusal(response.status, response.body);
  return refusal ? explain(*refusal, request.access) : explain_foreign(server().origin, response.status, response.location);
}

Outcome<Response> Caller::sign_and_perform(const Request& request) {
  const std::string_view origin = server().origin;
  const std::string_view host = origin.substr(origin.rfind('/') + 1);
  std::string head = fmt::format("Host: {}\r\n", host);
  if (!server().access_key.empty()) {
    const std::string query = request.query_text();
    const bench::ToSign signing{request.method, host, request.path, query, &request.headers};
    signer_.sign(head, signing, request.body.payload_hash(),
                 upstream_.clock.wall() + static_cast<WallMicros>(upstream_.clock_lead_us.load()));
  }
  // After a suspend or a change of network, all kept sockets are silent. Only the wall clock runs during a suspend.
  const Clock& clock = upstream_.clock;
  if (broken_connections_ != upstream_.broken_connections || clock.wall() > used_at_ + kIdleSocketMicros) connection_.close();
  const TimePoint began = clock.now();
  Outcome<Response> response = connection_.perform(request, head);
  if (response && response->status / 100 == 2) upstream_.facts.learn(*response, began);
  if (!response && response.error().is_transient) ++upstream_.broken_connections;
  broken_connections_ = upstream_.broken_connections;
  used_at_ = clock.wall();
  return response;
}

Outcome<> Caller::retry(const std::function<Outcome<>()>& work) {
  int failures = 0;
  Duration pause = kFirstPause;
  TimePoint began = upstream_.clock.now(), give_up_at;
  for (;; pause *= kPauseGrowth) {
    Outcome<> result = work();
    if (result) upstream_.reachability.note_answer();
    if (result || !result.error().is_transient) return result;
    const TimePoint now = upstream_.clock.now();
    if (result.error().made_progress) {
      failures = 0;
      pause = kFirstPause;
      began = now;
    }
    if (failures++ == 0) give_up_at = now + kRetryTimeMax;
    if (failures > retries_ || now >= give_up_at) {
      upstream_.reachability.note_failure(began, result.error());
      return result;
    }
    if (!connection_.sleep(pause)) return interrupted();
  }
}

// Servers do not state their release. The route "losses" exists from 0.6.0 on, and takes only POST. A server rejects the wrong
// method or an unknown route before it looks at the caller or the disk, so this request needs no key and is not billed.
Outcome<> Caller::check_release() {
  if (upstream_.is_release_checked) return {};
  Request request("GET", api_path("-", "losses"), Access::none);
  request.stall_timeout = kReleaseCheckStall;
  if (const auto response = send_for_json(request); !response) {
    const Failure& failure = response.error();
    if (failure.code == Errc::unavailable || failure.code == Errc::cancelled) return failure;
  }
  upstream_.is_release_checked = true;
  return {};
}

Outcome<Response> Caller::send(const Request& request) {
  return retry_for<Response>(*this, [&] { return attempt(request); });
}

Outcome<std::string> Caller::send_for_xml(const Request& request, std::string_view root) {
  return retry_for<std::string>(*this, [&]() -> Outcome<std::string> {
    TRY(Response response, attempt(request));
    if (const auto refusal = parse_refusal(response.status, response.body)) return explain(*refusal, request.access);
    if (!has_xml_root(response.body, root)) return explain_foreign(server().origin, response.status, {});
    return std::move(response.body);
  });
}

Outcome<boost::json::object> Caller::attempt_for_json(const Request& request) {
  TRY(const Response response, attempt(request));
  return json_of(response, request.access);
}

Outcome<boost::json::object> Caller::json_of(const Response& response, Access access) const {
  auto document = parse_object(response.body);
  if (!document) return explain_foreign(server().origin, response.status, {});
  if (const auto refusal = refusal_in(*document, response.status)) return explain(*refusal, access);
  return *std::move(document);
}

Outcome<boost::json::object> Caller::send_for_json(const Request& request) {
  return retry_for<boost::json::object>(*this, [&] { return attempt_for_json(request); });
}

}  // namespace gabion::sync::remote
