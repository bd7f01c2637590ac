#include "tools/admin/client.h"

#include <fmt/format.h>

#include <csignal>
#include <optional>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/reasons.h"
#include "common/text.h"
#include "tools/admin/query_answer.h"

namespace gabion::admin {
namespace {

constexpr Duration kAnswerTime = std::chrono::seconds(60);
constexpr std::size_t kBodyBytesMax = 64 * MiB;
// A server names a new certificate up to a second after it has begun to show it.
constexpr int kPinAttempts = 10;
constexpr Duration kPinPause = std::chrono::milliseconds(500);
constexpr std::string_view kNotOwnServer = "not_own_server";

Exit exit_of(unsigned status, std::string_view code) {
  if (code == "refused") return Exit::refused;
  if (code == "conflict") return Exit::conflict;
  switch (status) {
    case 400: return Exit::usage;
    case 401:
    case 403: return Exit::denied;
    case 404: return Exit::not_found;
    default: return Exit::unavailable;
  }
}

std::string text_at(const boost::json::object& object, std::string_view outer, std::string_view inner) {
  const auto* detail = object.if_contains(outer);
  const auto* value = detail == nullptr || !detail->is_object() ? nullptr : detail->get_object().if_contains(inner);
  return value == nullptr || !value->is_string() ? std::string() : std::string(value->get_string());
}

std::string_view advice(const Error& error) {
  if (error.is(kNotOwnServer)) return "that is not the server of this configuration: see which program has the port";
  if (error.code == Errc::denied) {
    return "use a host that the certificate names, and pass a private CA with --ca-file; on the server itself, run the command "
           "with sudo and without --endpoint";
  }
  return "set --endpoint to the admin port of a running node, with https:// if the node has a TLS certificate";
}

// A change is taken once. Two that are the same but for this are two, even within the second that a signature tells.
std::string nonce_query(const Clock& clock) { return fmt::format("nonce={:x}", clock.now().time_since_epoch().count()); }

curl::Options without_proxy(curl::Options options) {
  options.use_proxy = false;
  return options;
}

}  // namespace

Client::Client(bench::Endpoint endpoint, bench::Credentials credentials, Clock& clock, curl::Options trust, OwnCertificate own)
    : endpoint_(std::move(endpoint)),
      clock_(clock),
      credentials_(std::move(credentials)),
      own_(std::move(own)),
      transport_(clock, without_proxy(std::move(trust))) {}

std::string Client::url() const { return (endpoint_.secure ? "https://" : "http://") + endpoint_.authority; }

bool Client::is_private() const {
  return endpoint_.secure || endpoint_.host == "localhost" || endpoint_.host == "::1" || endpoint_.host.starts_with("127.");
}

void Client::watch_for_interrupt() {
  if (watching_) return;
  watching_ = true;
  signals_.add(SIGINT);
  signals_.async_wait([this](const boost::system::error_code& code, int) {
    if (!code) interrupted_ = true;
  });
}

bool Client::run_until(const bool& done, Duration limit) {
  const TimePoint end = clock_.now() + limit;
  while (!done && !interrupted_ && clock_.now() < end) {
    io_.restart();
    io_.run_one_for(end - clock_.now());
  }
  return done;
}

task<void> Client::sleep(Duration duration, bool& done) {
  co_await clock_.sleep(duration);
  done = true;
}

bool Client::pause(Duration duration) {
  watch_for_interrupt();
  return wait(duration);
}

bool Client::wait(Duration duration) {
  Gate gate;
  bool done = false;
  spawn(io_.get_executor(), gate, "admin pause", sleep(duration, done));
  const bool whole = run_until(done, Duration::max() / 2);
  while (!done) io_.run_one();
  io_.restart();
  io_.poll();
  return whole;
}

task<void> Client::send_into(Result<curl::Response>& received, bool& done, curl::Client& transport, curl::Request request) {
  received = co_await transport.fetch(std::move(request));
  done = true;
}

// A certificate is rejected before anything is sent, so even a change can be tried again.
Result<curl::Response> Client::send(curl::Request request) {
  const auto is_rejected = [](const Result<curl::Response>& got) { return !got && got.error().code == Errc::denied; };
  curl::Options pinned = without_proxy(curl::Options());
  if (own_.pins) pinned.pins = own_.pins();
  if (pinned.pins.empty() || !own_.is_required) {
    auto received = send_by(transport_, request);
    if (pinned.pins.empty() || !is_rejected(received)) return received;
  }
  for (int attempt = 1;; ++attempt) {
    curl::Client transport(clock_, pinned);
    auto received = send_by(transport, request);
    if (!is_rejected(received)) return received;
    if (attempt == kPinAttempts || !wait(kPinPause)) {
      return Error(Errc::denied, received.error().message, {.reason = std::string(kNotOwnServer)});
    }
    if (auto pins = own_.pins(); !pins.empty()) pinned.pins = std::move(pins);
  }
}

Result<curl::Response> Client::send_by(curl::Client& transport, curl::Request request) {
  request.response_max = kBodyBytesMax;
  request.time = kAnswerTime;
  request.stopping = [this] { return interrupted_.load(); };
  Result<curl::Response> received = Error(Errc::internal, "not asked");
  Gate gate;
  bool done = false;
  spawn(io_.get_executor(), gate, "admin request", send_into(received, done, transport, std::move(request)));
  while (!done) {
    io_.restart();
    io_.run_one();
  }
  io_.restart();
  io_.poll();
  return received;
}

curl::Request Client::signed_request(std::string_view service, std::string_view method, std::string_view path,
                                     std::string body) const {
  const std::string target = endpoint_.path + std::string(path);
  const std::string query = method == "GET" ? "" : nonce_query(clock_);
  // A slash in a name is sent encoded, and signed as any other.
  const std::string signed_path = percent_encode(percent_decode(target, Plus::literal).value_or(target), Slash::keep);
  std::string lines;
  const std::string hash = hex_encode(as_bytes(sha256(as_bytes(body))));
  bench::Signer(credentials_, service).sign(lines, {method, endpoint_.authority, signed_path, query}, hash, clock_.wall());
  curl::Request request;
  request.method = method;
  request.url = fmt::format("{}{}{}{}", url(), target, query.empty() ? "" : "?", query);
  // A kept connection would let libcurl repeat a change whose response was lost.
  request.headers = {{"Host", endpoint_.authority}, {"Connection", "close"}};
  for (const std::string_view line : split(lines, '\n')) {
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    const std::string_view value = trim(line.substr(colon + 1, line.size() - colon - 2));  // without the CR
    request.headers.push_back({std::string(line.substr(0, colon)), std::string(value)});
  }
  request.body = std::move(body);
  return request;
}

std::optional<Answer> Client::unanswered(const Result<curl::Response>& received) const {
  if (interrupted_) return Answer{Exit::interrupted, "interrupted", {}};
  if (received) return std::nullopt;
  const Error error = received.error();
  return Answer{Exit::unavailable, fmt::format("no response from {}: {}; {}", url(), error.message, advice(error)), {}};
}

Answer Client::query(std::string_view service, std::string_view action, const QueryParameters& parameters) {
  std::string form = fmt::format("Action={}", action);
  for (const auto& [name, value] : parameters) {
    if (!value.empty()) form += fmt::format("&{}={}", name, percent_encode(value, Slash::encode));
  }
  curl::Request request = signed_request(service, "POST", "/", std::move(form));
  request.headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  const auto received = send(std::move(request));
  if (auto failure = unanswered(received)) return *std::move(failure);
  auto body = received->status < 300 ? query_result(action, received->body) : query_error(received->body);
  if (!body) return {Exit::unavailable, fmt::format("{} does not serve IAM (status {})", url(), received->status), {}};
  if (received->status < 300) return {Exit::ok, {}, *std::move(body)};
  return {received->status == 409 ? Exit::conflict : exit_of(received->status, {}), text_at(*body, "error", "message"), *body};
}

Answer Client::ask(std::string_view method, std::string_view path, const std::string& body) {
  const auto received = send(signed_request("s3", method, fmt::format("/admin/v1/{}", path), body));
  if (auto failure = unanswered(received)) return *std::move(failure);
  Answer answer;
  boost::system::error_code code;
  const auto parsed = boost::json::parse(received->body, code);
  if (code || !parsed.is_object() || !parsed.get_object().contains("apiVersion")) {
    answer.exit = received->status == 404 ? Exit::not_found : Exit::unavailable;
    answer.message = fmt::format("{} is not a Gabion admin port (status {}){}", url(), received->status,
                                 endpoint_.secure ? "" : "; if the node has a TLS certificate, use https://");
    return answer;
  }
  answer.body = parsed.get_object();
  if (received->status < 300) return answer;
  answer.message = text_at(answer.body, "error", "message");
  answer.exit = exit_of(received->status, text_at(answer.body, "error", "code"));
  answer.reason = text_at(answer.body, "error", "reason");
  if (answer.reason == kUnknownRoute) {
    answer.message += ": this node or the leader runs an older version. Upgrade all nodes, then run: gabion admin upgrade finish";
  }
  return answer;
}

Answer Client::get(std::string_view path) { return ask("GET", path, ""); }

Answer Client::post(std::string_view path, const boost::json::object& body) {
  return ask("POST", path, boost::json::serialize(body));
}

}  // namespace gabion::admin
