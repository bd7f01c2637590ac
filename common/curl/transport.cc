#include "common/curl/transport.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace gabion::curl {
namespace {

class WholeResponse final : public ResponseStream {
 public:
  explicit WholeResponse(Response response) : head_(std::move(response)), body_(Bytes::copy_of(std::exchange(head_.body, {}))) {}
  const Response& head() const override { return head_; }
  task<Result<Bytes>> read() override { co_return std::exchange(body_, Bytes()); }

 private:
  Response head_;
  Bytes body_;
};

}  // namespace

std::string_view Response::get(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &Header::name);
  return found == headers.end() ? std::string_view() : found->value;
}

task<Result<Response>> Transport::fetch(Request request) {
  const std::size_t body_max = request.response_max;
  CO_TRY(const std::unique_ptr<ResponseStream> stream, co_await open(std::move(request)));
  if (body_max == 0) co_return stream->head();
  co_return co_await read_whole(*stream, body_max);
}

task<Result<Response>> read_whole(ResponseStream& stream, std::size_t body_max) {
  Response response = stream.head();
  for (;;) {
    CO_TRY(const Bytes piece, co_await stream.read());
    if (piece.empty()) co_return response;
    if (piece.size() > body_max - response.body.size()) {
      co_return Error(Errc::too_large, fmt::format("the response is longer than {} bytes", body_max));
    }
    response.body += piece.text();
  }
}

std::unique_ptr<ResponseStream> whole_response(Response response) { return std::make_unique<WholeResponse>(std::move(response)); }

}  // namespace gabion::curl
