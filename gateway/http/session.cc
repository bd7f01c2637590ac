#include "gateway/http/session.h"

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/http/proxy_protocol.h"

namespace gabion::gateway::http {
namespace {

// Whose a request is, is known only once it is worked on: it counts as the tenant's who last used the connection.
Rounds::Party party_in_rounds(const Shares::Share* share) {
  return share != nullptr && share->proved() ? std::hash<std::string>()(share->party()) : Rounds::kUnknown;
}

}  // namespace

// --- Host ---

SessionHost::SessionHost(Clock& clock, Rng& rng, Handler& handler, const SessionLimits& limits,
                         HttpMetrics& metrics, std::string fixed_headers, OnRefusal on_refusal, Proxies* proxies,
                         ReserveMemory reserve_memory, ResponseBudget* responses)
    : clock_(clock),
      rng_(rng),
      handler_(handler),
      limits_(limits),
      metrics_(metrics),
      fixed_headers_(std::move(fixed_headers)),
      on_refusal_(std::move(on_refusal)),
      proxies_(proxies),
      reserve_memory_(std::move(reserve_memory)),
      responses_(responses),
      rounds_(clock) {
  std::byte random[24];
  rng.fill(random);
  host_id_ = base64_encode(random);
}

std::string_view SessionHost::date() {
  const WallMicros second = clock_.wall() / 1'000'000;
  if (second != date_second_) {
    date_second_ = second;
    date_ = http_date(second * 1'000'000);
  }
  return date_;
}

// Nobody can tell from two of them how many were given in between: clients see them as the ids of their requests.
std::uint64_t SessionHost::next_trace() {
  std::uint64_t trace = 0;
  while (trace == 0) {
    if (traces_left_ == 0) {
      rng_.fill(std::as_writable_bytes(std::span(traces_)));
      traces_left_ = traces_.size();
    }
    trace = traces_[--traces_left_];
  }
  return trace;
}

void HttpMetrics::register_with(MetricsRegistry& registry, const std::string& labels) const {
  registry.add("gabion_http_connections", "Open HTTP connections.", labels, connections);
  registry.add("gabion_http_connections_max", "Limit on HTTP connections.", labels, connections_max);
  registry.add("gabion_http_accepted_total", "HTTP connections accepted.", labels, accepted);
  registry.add("gabion_http_rejected_total", "HTTP connections over the limit.", labels, rejected);
  registry.add("gabion_http_requests_total", "HTTP requests handed to a handler.", labels, requests);
  registry.add("gabion_http_malformed_total", "HTTP requests refused before a handler saw them.", labels,
               malformed);
  registry.add("gabion_http_timeouts_total", "HTTP reads and writes that timed out because the client was too slow.", labels,
               timeouts);
  registry.add("gabion_http_received_bytes_total", "Bytes received, without TLS.", labels, bytes_in);
  registry.add("gabion_http_sent_bytes_total", "Bytes sent, without TLS.", labels, bytes_out);
}

// --- Session ---

Session::Session(SessionHost& host, std::unique_ptr<net::ByteStream> stream)
    : host_(host),
      stream_(std::move(stream)),
      input_(host.large_buffers()),
      parser_(host.limits().parser),
      exchange_(host, *stream_, input_, parser_),
      idle_since_(host.clock().now()) {}

task<void> Session::run() {
  bool open = true;
  if (host_.proxies() != nullptr && host_.proxies()->expects_proxy_header(exchange_.head().peer)) {
    open = co_await read_proxy_header();
  }
  while (open) {
    const Arrival arrival = co_await read_head();
    if (arrival == Arrival::closed) break;
    if (const auto refusal = exchange_.identify_client()) {
      co_await refuse(*refusal);
      break;
    }
    open = co_await serve_request() && !draining_;
  }
  co_await stream_->close();
}

void Session::drain() {
  draining_ = true;
  exchange_.drain();
  if (idle_) stream_->abort();
}

void Session::give_way() {
  draining_ = gives_way_ = true;
  if (serving_) exchange_.give_way();
  else stream_->abort();
}

std::optional<Standing> Session::standing() const {
  if (draining_) return std::nullopt;
  Standing out;
  if (share_ != nullptr) {
    out.held = share_->held();
    out.proved = share_->proved();
  }
  out.serving = serving_;
  out.lost = serving_ ? exchange_.lost_time() : host_.clock().now() - idle_since_;
  return out;
}

void Session::set_share(Shares::Share* share) {
  share_ = share;
  exchange_.set_share(share);
}

task<void> Session::refuse(Refusal refusal) {
  host_.metrics().malformed.add();
  host_.tell_refusal(exchange_.head().peer, refusal);
  co_await exchange_.refuse(refusal.status, refusal.code, refusal.message);
}

task<bool> Session::serve_request() {
  host_.metrics().requests.add();
  exchange_.start(draining_);
  serving_ = true;
  Rounds& rounds = host_.rounds();
  const TimePoint now = host_.clock().now();
  if (rounds.is_shared(now)) {
    exchange_.join_rounds(party_in_rounds(share_));
    co_await exchange_.wait_for_round();
  } else if (exchange_.join_stages()) {
    co_await let_others_run();
  }
  co_await host_.handler().handle(exchange_);
  // Who is refused may be flooding as well; a health check is no reason to take turns.
  const Rounds::Party party = party_in_rounds(share_);
  if (party != Rounds::kUnknown) rounds.served(party, now);
  else if (exchange_.status() >= 400) rounds.refused_unknown(now);
  const bool another = co_await exchange_.finish();
  serving_ = false;
  co_return another;
}

// Who hangs up before it is over, as port scanners and load balancers do, has failed at nothing.
void Session::tell_failed_handshake(const Error& error) {
  if (!stream_->is_encrypted() || !stream_->tls_version().empty()) return;
  host_.tell_refusal(exchange_.head().peer, {0, "TLSHandshakeFailed", error.message});
}

task<bool> Session::read_proxy_header() {
  stream_->set_deadline(host_.clock().now() + host_.limits().head_time);
  std::string received;
  for (;;) {
    const auto header = parse_proxy_header(received);
    if (!header) {
      const Refusal refusal{400, "InvalidRequest", header.error().message};
      if (!stream_->is_encrypted()) {
        co_await refuse(refusal);
      } else {  // no response is possible without a handshake
        host_.metrics().malformed.add();
        host_.tell_refusal(exchange_.head().peer, refusal);
      }
      co_return false;
    }
    if (header->missing == 0) {
      if (header->client) exchange_.set_sender(header->client->to_string(), header->encrypted);
      co_return true;
    }
    const std::size_t known = received.size();
    received.resize(known + header->missing);
    const auto n = co_await stream_->read_preamble(std::as_writable_bytes(std::span(received)).subspan(known));
    if (!n) co_return false;
    received.resize(known + *n);
  }
}

// The next request, or the end: the peer's closing, silence for too long, or a head that is refused and so
// answered.
task<Session::Arrival> Session::read_head() {
  const SessionLimits& limits = host_.limits();
  parser_.reset();
  exchange_.reset();
  input_.shrink(InputBuffer::kIdleBytes);
  idle_ = input_.empty();
  idle_since_ = host_.clock().now();
  const Duration patience =
      std::exchange(first_request_, false) || !idle_ ? limits.head_time : limits.idle_time;
  bool timed = false;
  for (;;) {
    if (!input_.empty()) {
      const HeadStep step = parser_.parse_head(input_.view(), exchange_.new_head());
      if (step.outcome == Parse::failed) co_await refuse(parser_.refusal());
      if (step.outcome == Parse::failed) co_return Arrival::closed;
      if (step.outcome == Parse::done) {
        input_.consume(step.consumed);
        co_return Arrival::request;
      }
    }
    if (!timed) stream_->set_deadline(host_.clock().now() + (idle_ ? patience : limits.head_time));
    timed = !idle_;
    const auto n =
        co_await stream_->read_some(input_.room(idle_ ? InputBuffer::kIdleBytes : InputBuffer::kSmallBytes));
    if (!n) {
      if (n.error().code == Errc::invalid) tell_failed_handshake(n.error());
      if (n.error().code != Errc::deadline || idle_) co_return Arrival::closed;
      host_.metrics().timeouts.add();
      co_await refuse({400, "RequestTimeout", "Your request did not arrive within the timeout period."});
      co_return Arrival::closed;
    }
    idle_ = false;
    input_.commit(*n);
    host_.metrics().bytes_in.add(*n);
  }
}

}  // namespace gabion::gateway::http
