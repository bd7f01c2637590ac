#include "gateway/http/session_exchange.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/check.h"
#include "common/text.h"
#include "gateway/http/grammar.h"
#include "gateway/http/methods.h"
#include "gateway/http/response_head.h"

namespace gabion::gateway::http {
namespace {

// A response is written in pieces of this size, each with its own deadline: a slow client that goes on
// reading is served.
constexpr std::size_t kWritePiece = 128 * KiB;
constexpr std::size_t kUsualHeaders = 24;
constexpr std::uint64_t kUsualBytesPerSecond = 1 * MiB;
constexpr std::size_t kUsualText = 2 * KiB;
constexpr std::string_view kNeeded = "the connection was evicted at the connection limit";
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

void append_clean(std::string& out, std::string_view text, char replacement) {
  out.append(text);
  // Every byte is stored, so that the loop has no branch and is vectorized.
  for (char& c : std::span(out).last(text.size())) c = is_control(c) ? replacement : c;
}

}  // namespace

SessionExchange::SessionExchange(SessionHost& host, net::ByteStream& stream, InputBuffer& input,
                                 RequestParser& parser)
    : host_(host), stream_(stream), input_(input), parser_(parser), sender_(stream.peer_address()) {
  head_.peer = sender_;
}

void SessionExchange::set_sender(std::string peer, bool terminated_tls) {
  head_.peer = sender_ = std::move(peer);
  terminated_tls_ = terminated_tls;
  if (share_ != nullptr) share_->set_client(sender_);
}

std::optional<Refusal> SessionExchange::identify_client() {
  head_.encrypted = terminated_tls_ || stream_.is_encrypted();
  head_.tls_version = terminated_tls_ ? std::string_view() : stream_.tls_version();
  head_.tls_cipher = terminated_tls_ ? std::string_view() : stream_.tls_cipher();
  if (host_.proxies() == nullptr) return std::nullopt;
  const auto refusal = host_.proxies()->resolve(head_);
  if (share_ != nullptr && head_.peer != sender_) share_->set_client(head_.peer);
  return refusal;
}

void SessionExchange::reset() {
  // An idle connection keeps only the memory of a usual request.
  head_.headers.clear();
  if (head_.headers.capacity() > kUsualHeaders) head_.headers.shrink_to_fit();
  for (std::string* text : {&head_.target, &header_lines_, &last_header_lines_, &out_}) {
    if (text->capacity() > kUsualText) *text = std::string();
  }
  head_.method.clear();  // a request refused half-way must not be taken for the HEAD before it
  head_.peer = sender_;
  context_ = Context();
  account_.reset();
  header_lines_.clear();
  last_header_lines_.clear();
  body_length_ = bytes_in_ = bytes_out_ = 0;
  pace_ = BodyPace();
  client_time_ = ClientTime();
  drain_deadline_ = TimePoint::max();
  status_ = 0;
  await_continue_ = body_failed_ = write_failed_ = close_ = draining_ = gives_way_ = open_ended_ = false;
}

void SessionExchange::make_ids() {
  constexpr char kDigits[] = "0123456789ABCDEF";
  context_.trace = host_.next_trace();
  request_id_.resize(16);
  for (std::size_t i = 0; i < 16; ++i) request_id_[i] = kDigits[(context_.trace >> (60 - 4 * i)) & 15];
}

void SessionExchange::start(bool draining) {
  make_ids();
  draining_ = draining;
  await_continue_ = parser_.expects_continue();
  close_ = !parser_.keep_alive();
}

// --- Time ---

Duration SessionExchange::end_waiting(std::uint64_t bytes) {
  const Duration waited = host_.clock().now() - std::exchange(client_time_.since, TimePoint::max());
  client_time_.before += waited;
  client_time_.bytes += bytes;
  return waited;
}

Duration SessionExchange::lost_time() const {
  const bool waits = client_time_.since != TimePoint::max();
  const Duration waited = client_time_.before + (waits ? host_.clock().now() - client_time_.since : Duration::zero());
  return waited - std::chrono::duration_cast<Duration>(std::chrono::microseconds(client_time_.bytes * 1'000'000 /
                                                                                 kUsualBytesPerSecond));
}

void SessionExchange::give_way() {
  draining_ = gives_way_ = true;
  if (responded()) stream_.abort();
  else if (client_time_.since != TimePoint::max()) stream_.set_deadline(TimePoint::min());
}

// --- Body of the request ---

Error SessionExchange::fail_body(Errc code, std::string text) {
  body_failed_ = true;
  return Error(code, std::move(text));
}

// A body gets a large buffer while it comes in faster than small reads take it, and only so long: a buffer
// that waits for a slow client is small.
std::size_t SessionExchange::read_capacity() {
  const std::uint64_t left = head_.chunked ? UINT64_MAX : parser_.body_left();
  if (left <= InputBuffer::kIdleBytes) return InputBuffer::kIdleBytes;
  if (left > InputBuffer::kSmallBytes && input_.was_filled()) {
    // Hashing and sealing a large one keeps the thread from other tenants for a millisecond.
    return visit_ ? 2 * InputBuffer::kSmallBytes : InputBuffer::kLargeBytes;
  }
  if (input_.last_read() < InputBuffer::kSmallBytes) input_.shrink(InputBuffer::kSmallBytes);
  return InputBuffer::kSmallBytes;
}

// One read, which must come in time.
task<Result<void>> SessionExchange::receive() {
  const SessionLimits& limits = host_.limits();
  if (gives_way_) co_return fail_body(Errc::exhausted, std::string(kNeeded));
  wait_for_client();
  stream_.set_deadline(std::min(client_time_.since + (limits.body_grace - pace_.waited), drain_deadline_));
  auto n = co_await stream_.read_some(input_.room(read_capacity()));
  const Duration waited = end_waiting(n ? *n : 0);
  if (!n) {
    if (gives_way_) co_return fail_body(Errc::exhausted, std::string(kNeeded));
    if (n.error().code == Errc::deadline) host_.metrics().timeouts.add();
    co_return fail_body(n.error().code, n.error().message);
  }
  input_.commit(*n);
  host_.metrics().bytes_in.add(*n);
  pace_.waited += waited;
  pace_.bytes += *n;
  if (pace_.waited < limits.body_grace / 2) co_return Result<void>();
  const auto seconds =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(pace_.waited).count());
  if (pace_.bytes >= limits.body_bytes_per_second * seconds) {
    pace_ = BodyPace();
  } else if (pace_.waited >= limits.body_grace) {
    host_.metrics().timeouts.add();
    co_return fail_body(Errc::deadline, "the request body arrived too slowly");
  }
  co_return Result<void>();
}

task<Result<ByteView>> SessionExchange::next_piece() {
  // More has probably arrived than fitted behind the head. A body in one piece is cheaper to hash and to encrypt.
  const bool cut_off = bytes_in_ == 0 && !head_.chunked && input_.was_filled() && input_.size() < parser_.body_left();
  if (cut_off) CO_CHECK(co_await receive());
  for (;;) {
    const BodyStep step = parser_.next_body(input_.view());
    input_.consume(step.consumed);
    if (step.outcome == Parse::failed)
      co_return fail_body(Errc::invalid, std::string(parser_.refusal().message));
    if (!step.data.empty() || step.outcome == Parse::done) {
      bytes_in_ += step.data.size();
      co_return step.data;
    }
    CO_CHECK(co_await receive());
  }
}

task<Result<ByteView>> SessionExchange::read_body() {
  if (body_failed_) co_return Error(Errc::invalid, "the body of the request has failed before");
  // Also for a body of no bytes: some clients take a final answer without 100 for a refusal and lose count of answers.
  if (parser_.body_done() && !await_continue_) co_return ByteView();
  if (await_continue_ && input_.empty() && !responded()) {
    const ByteView piece = as_bytes(kContinue);
    if (auto sent = co_await send({&piece, 1}); !sent)
      co_return fail_body(sent.error().code, sent.error().message);
  }
  await_continue_ = false;
  if (parser_.body_done()) co_return ByteView();
  co_return co_await next_piece();
}

// Tenants share the budget fairly. All unauthenticated clients count as one tenant.
task<Result<void>> SessionExchange::reserve_memory(BodyMemoryUse use, std::size_t bytes) {
  if (!host_.reserve_memory()) co_return Result<void>();
  const bool authenticated = share_ != nullptr && share_->proved();
  Context ctx = context_;
  ctx.tenant = static_cast<std::uint32_t>(authenticated ? std::hash<std::string>()(share_->party()) : 0) | 1;
  CO_TRY(auto reserved, co_await host_.reserve_memory()(ctx, use, bytes));
  reserved_memory_.push_back(std::move(reserved));
  co_return Result<void>();
}

task<bool> SessionExchange::drain_body() {
  const SessionLimits& limits = host_.limits();
  drain_deadline_ = host_.clock().now() + limits.drain_time;
  std::size_t drained = 0;
  while (!parser_.body_done() && drained <= limits.drain_bytes) {
    const auto piece = co_await next_piece();
    if (!piece) co_return false;
    drained += piece->size();
  }
  co_return parser_.body_done();
}

task<void> SessionExchange::linger() {
  const SessionLimits& limits = host_.limits();
  const TimePoint end = host_.clock().now() + limits.linger_time;
  while (!parser_.body_done() && !draining_ && host_.clock().now() < end) {
    drain_deadline_ = host_.clock().now() + limits.linger_pause;
    if (!co_await next_piece()) break;
  }
}

// --- Response ---

void SessionExchange::set_header(std::string_view name, std::string_view value) {
  GABION_CHECK(!responded(), "headers come before the response");
  std::string& lines = std::ranges::any_of(name, is_non_ascii) ? last_header_lines_ : header_lines_;
  append_clean(lines, name, '-');
  lines += ": ";
  append_clean(lines, value, ' ');
  lines += "\r\n";
}

bool SessionExchange::sends_body() const { return head_.method != "HEAD" && !is_bodiless(status_); }

bool SessionExchange::must_close() const {
  if (close_ || draining_ || body_failed_) return true;
  // The client was never told to send the body and may do so all the same: what comes next could be the body
  // or a request, and taking one for the other is how requests are smuggled.
  if (await_continue_) return true;
  return !parser_.body_done() && parser_.body_left() > host_.limits().drain_bytes;
}

void SessionExchange::compose_head(int status, std::optional<std::uint64_t> content_length) {
  GABION_CHECK(!responded(), "a request is answered once");
  GABION_CHECK(status >= 200 && status <= 599, "not the status of a final response");
  reserved_memory_.clear();  // a client that reads slowly must not hold the budget
  status_ = status;
  body_length_ = content_length.value_or(0);
  close_ = must_close();
  if (!content_length && sends_body()) {
    if (parser_.is_http_10()) close_ = true;
    else header_lines_ += "Transfer-Encoding: chunked\r\n";
  }
  ResponseHead head;
  head.status = status;
  head.date = host_.date();
  head.request_id = request_id_;
  head.host_id = host_.host_id();
  header_lines_ += host_.fixed_headers();
  // Some shared caches ignore the request's credentials. Cache-Control would pass for the object's own, and tools would copy it.
  const bool is_read = head_.method == "GET" || head_.method == "HEAD";
  if (is_read && (head_.find("authorization") || head_.find("x-auth-token"))) header_lines_ += "Vary: *\r\n";
  head.headers = header_lines_;
  head.last_headers = last_header_lines_;
  head.content_length = content_length;
  if (close_) {
    head.connection = "close";
  } else if (parser_.is_http_10() || equals_ignoring_case(head_.get("connection"), "keep-alive")) {
    head.connection = "keep-alive";
  }
  out_.clear();
  append_head(out_, head);
}

task<Result<void>> SessionExchange::send(std::span<const ByteView> pieces) {
  if (responded() && std::exchange(staged_, false) && host_.stages().answer()) co_await let_others_run();
  if (responded() && status_ < 400) account_.begin_sending();  // a refusal is no sign that the tenant's clients read
  std::size_t total = 0;
  for (const ByteView piece : pieces) total += piece.size();
  wait_for_client();
  stream_.set_deadline(client_time_.since + host_.limits().write_stall);
  auto sent = co_await stream_.write_all(pieces);
  end_waiting(total);
  if (sent) {
    host_.metrics().bytes_out.add(total);
  } else {
    if (sent.error().code == Errc::deadline) host_.metrics().timeouts.add();
    write_failed_ = close_ = true;
  }
  co_return sent;
}

// The head of the response, not sent so far, and the first bytes of the body in one write.
task<Result<void>> SessionExchange::send_head_with(ByteView first) {
  const ByteView pieces[] = {as_bytes(out_), first};
  auto sent = co_await send(pieces);
  out_.clear();
  if (sent) bytes_out_ += first.size();
  co_return sent;
}

task<Result<void>> SessionExchange::respond(int status, std::string body) {
  ResponseHold hold(&account_);
  // A change has taken effect by now. One whose response can be large has reserved the memory before it began.
  if (!hold.resize(body.size()) && asks_for_content(head_.method)) {
    std::string().swap(body);
    co_return co_await respond_with_error(503, "SlowDown", kNoResponseMemory);
  }
  compose_head(status, body.size());
  if (!sends_body()) co_return co_await send_head_with({});
  if (body.size() <= kWritePiece) co_return co_await send_head_with(as_bytes(body));
  co_return co_await write(Bytes::unowned(as_bytes(body)));
}

task<Result<void>> SessionExchange::begin(int status, std::uint64_t content_length) {
  compose_head(status, content_length);
  if (sends_body() && content_length != 0)
    co_return Result<void>();  // the head goes out with the first piece
  co_return co_await send_head_with({});
}

task<Result<void>> SessionExchange::begin_chunked(int status) {
  compose_head(status, std::nullopt);
  open_ended_ = true;
  co_return co_await send_head_with({});
}

// An empty chunk is the final one.
task<Result<void>> SessionExchange::send_chunk(ByteView data) {
  const std::string size = fmt::format("{:x}\r\n", data.size());
  const ByteView pieces[] = {as_bytes(size), data, as_bytes(std::string_view("\r\n"))};
  co_return co_await send(pieces);
}

task<Result<void>> SessionExchange::end_chunked() {
  GABION_CHECK(open_ended_, "begin_chunked() comes before end_chunked()");
  if (write_failed_) co_return Error(Errc::end_of_stream, "the response has failed before");
  open_ended_ = false;
  body_length_ = bytes_out_;
  if (!sends_body() || parser_.is_http_10()) co_return Result<void>();
  co_return co_await send_chunk({});
}

task<Result<void>> SessionExchange::write(Bytes piece) {
  GABION_CHECK(responded(), "begin() comes before write()");
  if (!sends_body()) co_return Result<void>();
  if (write_failed_) co_return Error(Errc::end_of_stream, "the response has failed before");
  GABION_CHECK(open_ended_ || piece.size() <= body_length_ - bytes_out_, "more is written than was announced");
  ByteView rest = piece.view();
  while (!rest.empty()) {
    const ByteView part = rest.first(std::min(rest.size(), kWritePiece));
    rest = rest.subspan(part.size());
    if (!out_.empty()) {
      CO_CHECK(co_await send_head_with(part));
    } else if (open_ended_ && !parser_.is_http_10()) {
      CO_CHECK(co_await send_chunk(part));
      bytes_out_ += part.size();
    } else {
      CO_CHECK(co_await send({&part, 1}));
      bytes_out_ += part.size();
    }
  }
  co_return Result<void>();
}

task<Result<void>> SessionExchange::respond_with_error(int status, std::string_view code, std::string_view message) {
  header_lines_.clear();
  last_header_lines_.clear();
  set_header("Content-Type", "application/xml");
  if (status == 503) set_header("Retry-After", "1");
  return respond(status, error_document(code, message, request_id_, host_.host_id()));
}

task<void> SessionExchange::refuse(int status, std::string_view code, std::string_view message) {
  if (context_.trace == 0) make_ids();
  close_ = true;
  co_await respond_with_error(status, code, message);
}

task<bool> SessionExchange::finish() {
  visit_.reset();
  if (std::exchange(staged_, false)) host_.stages().answer();
  if (!responded())
    co_await refuse(500, "InternalError", "We encountered an internal error. Please try again.");
  if (sends_body() && (open_ended_ || bytes_out_ != body_length_)) co_return false;
  if (write_failed_ || body_failed_) co_return false;
  if (parser_.body_done()) co_return !close_;
  if (!close_) {
    const bool drained = co_await drain_body();
    if (drained || body_failed_) co_return drained;
  }
  if (!await_continue_ || !input_.empty()) co_await linger();
  co_return false;
}

}  // namespace gabion::gateway::http
