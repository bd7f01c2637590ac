#include "gateway/s3/second_factor.h"

#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"

namespace gabion::gateway::s3 {

task<S3Result<>> check_second_factor(const Service& service, const Request& request) {
  const iam::IdentityPtr& who = request.authentication.identity;
  const bool is_root = is_own(request, request.bucket.record) && who->kind == iam::Identity::Kind::root && who->session.empty();
  const std::string_view proof = request.header("x-amz-mfa");
  const auto space = proof.rfind(' ');
  if (!is_root || !service.second_factor || space == std::string_view::npos) {
    co_return S3Error(kAccessDenied, "Mfa Authentication must be used for this request");
  }
  std::string serial(proof.substr(0, space)), code(proof.substr(space + 1));
  const auto right = co_await service.second_factor(request.context, who, std::move(serial), std::move(code));
  if (!right) co_return failure(request, right.error());
  if (!*right) co_return S3Error(kAccessDenied, "The MFA code is incorrect or was already used.");
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
