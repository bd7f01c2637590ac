#include "gateway/swift/web/subrequest.h"

#include <algorithm>

#include "common/check.h"
#include "common/text.h"

namespace gabion::gateway::swift::front {

std::string_view Reply::get(std::string_view name) const {
  for (const http::Header& header : headers) {
    if (equals_ignoring_case(header.name, name)) return header.value;
  }
  return {};
}

void Reply::set(std::string_view name, std::string value) {
  std::erase_if(headers, [&](const http::Header& header) { return equals_ignoring_case(header.name, name); });
  headers.push_back({std::string(name), std::move(value)});
}

http::RequestHead derive_head(const http::RequestHead& parent, std::string method, std::string target) {
  static constexpr std::string_view kKept[] = {"host",         "referer",         "user-agent",
                                               "x-auth-token", "x-storage-token", "x-service-token"};
  http::RequestHead head = parent;
  head.method = std::move(method);
  head.target = std::move(target);
  head.content_length.reset();
  head.chunked = false;
  std::erase_if(head.headers, [](const http::Header& header) {
    return std::ranges::count(kKept, header.name) == 0 && !header.name.starts_with("x-amz-");
  });
  return head;
}

task<void> send_reply(http::Exchange& exchange, Reply reply) {
  for (const http::Header& header : reply.headers) exchange.set_header(header.name, header.value);
  // The body is missing for HEAD, or if the core failed midway, which the client must notice.
  if (reply.length && *reply.length != reply.body.size()) {
    co_await exchange.begin(reply.status, *reply.length);
  } else {
    co_await exchange.respond(reply.status, std::move(reply.body));
  }
}

task<Result<ByteView>> Subrequest::read_body() {
  if (!source_) co_return ByteView();
  CO_TRY(const ByteView piece, co_await source_());
  bytes_in_ += piece.size();
  co_return piece;
}

void Subrequest::set_header(std::string_view name, std::string_view value) {
  GABION_CHECK(!responded(), "headers come before the response");
  reply_.headers.push_back({std::string(name), std::string(value)});
}

bool Subrequest::start(int status, std::optional<std::uint64_t> length) {
  GABION_CHECK(!responded(), "a request is answered once");
  reply_.status = status_ = status;
  reply_.length = length;
  relayed_ = filter_ && filter_(reply_);
  if (!relayed_) return false;
  for (const http::Header& header : reply_.headers) parent_.set_header(header.name, header.value);
  return true;
}

task<Result<void>> Subrequest::respond(int status, std::string body) {
  if (start(status, body.size())) co_return co_await parent_.respond(reply_.status, std::move(body));
  if (head_.method != "HEAD") reply_.body = std::move(body);
  co_return Result<void>();
}

task<Result<void>> Subrequest::begin(int status, std::uint64_t content_length) {
  if (start(status, content_length)) co_return co_await parent_.begin(reply_.status, content_length);
  co_return Result<void>();
}

task<Result<void>> Subrequest::begin_chunked(int status) {
  if (start(status, std::nullopt)) co_return co_await parent_.begin_chunked(reply_.status);
  co_return Result<void>();
}

task<Result<void>> Subrequest::write(Bytes piece) {
  if (relayed_) co_return co_await parent_.write(std::move(piece));
  if (reply_.body.size() + piece.size() > kCapturedMax) co_return Error(Errc::too_large, "the response is too large to capture");
  if (head_.method != "HEAD") reply_.body += piece.text();
  co_return Result<void>();
}

task<Result<void>> Subrequest::end_chunked() {
  if (relayed_) co_return co_await parent_.end_chunked();
  co_return Result<void>();
}

}  // namespace gabion::gateway::swift::front
