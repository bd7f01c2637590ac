#include "gateway/console/relay.h"

#include <algorithm>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/aws/uri.h"
#include "gateway/console/browser.h"
#include "gateway/console/inert_exchange.h"

namespace gabion::gateway::console {
namespace {

constexpr std::string_view kObjectSubresources[] = {"acl", "attributes", "legal-hold", "retention", "tagging", "uploadId"};

bool is_passed_on(std::string_view name) {
  if (name == kKeyHeader || name == "x-amz-content-sha256" || name == "x-amz-date" || name == "x-amz-security-token")
    return false;
  return name == "content-type" || name == "user-agent" || name.starts_with("if-") || name.starts_with("x-amz-") ||
         name.starts_with("x-gabion-");
}

// The request with another head. Its body has been read, and counted against the memory budget.
class SignedExchange final : public InertExchange {
 public:
  SignedExchange(http::Exchange& inner, http::RequestHead head, std::string body)
      : InertExchange(inner), head_(std::move(head)), body_(std::move(body)), unread_(as_bytes(body_)) {}

  const http::RequestHead& head() const override { return head_; }
  task<Result<ByteView>> read_body() override { co_return std::exchange(unread_, ByteView()); }
  task<Result<void>> reserve_memory(http::BodyMemoryUse /*use*/, std::size_t /*bytes*/) override { co_return Result<void>(); }
  void set_header(std::string_view name, std::string_view value) override {
    if (name == "Cache-Control" && is_thumbnail(inner_.head())) return inner_.set_header(name, value);
    InertExchange::set_header(name, value);
  }

 private:
  const http::RequestHead head_;
  const std::string body_;
  ByteView unread_;
};

http::RequestHead head_for(const http::Exchange& exchange, const Relay& to, std::string_view body) {
  http::RequestHead head = exchange.head();
  head.target = to.target;
  head.content_length = body.size();
  head.chunked = false;
  std::erase_if(head.headers, [](const http::Header& header) { return !is_passed_on(header.name); });
  head.headers.push_back({"host", to.host});
  head.headers.push_back({"content-length", std::to_string(body.size())});
  // Browsers have no MD5, which some operations of S3 require.
  if (!body.empty()) head.headers.push_back({"content-md5", base64_encode(as_bytes(md5(as_bytes(body))))});
  // The admin port takes each signature once, and two requests may be the same within a second.
  head.headers.push_back({"amz-sdk-invocation-id", exchange.request_id()});
  return head;
}

}  // namespace

task<Outcome<>> relay(http::Exchange& exchange, Relay to, std::string body) {
  http::RequestHead head = head_for(exchange, to, body);
  CO_CHECK(to.signer.sign(head, body));
  SignedExchange signed_exchange(exchange, std::move(head), std::move(body));
  co_await to.api.handle(signed_exchange);
  co_return Outcome<>();
}

bool is_thumbnail(const http::RequestHead& head) {
  return head.path().starts_with("/console/api/disk/") && head.path().ends_with("/thumbnail");
}

bool reads_content(std::string_view method, std::string_view target) {
  const auto parsed = s3::RequestTarget::parse(target);
  if (method != "GET" || !parsed) return false;
  const std::size_t slash = parsed->path.find('/', parsed->path.find_first_not_of('/'));
  const bool has_key = slash != std::string::npos && slash + 1 != parsed->path.size();
  return has_key && std::ranges::none_of(kObjectSubresources, [&](std::string_view name) { return parsed->find(name); });
}

}  // namespace gabion::gateway::console
