#include "gateway/s3/health.h"

#include "gateway/aws/claimed_key.h"

namespace gabion::gateway::s3 {

bool is_health_check(const http::RequestHead& head, const std::vector<std::string>& domains) {
  return http::find_probe(head) && !bucket_of_host(head.get("host"), domains);
}

bool may_name_object(const http::RequestHead& head) {
  return head.path().starts_with("/health/") && !claimed_access_key(head).empty();
}

task<S3Result<>> answer_health_check(Request& request, const Service& service) {
  co_await http::answer_probe(request.exchange, *http::find_probe(request.head), service.health, false);
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
