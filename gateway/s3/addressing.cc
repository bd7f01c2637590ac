#include "gateway/s3/addressing.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/http/localhost.h"
#include "gateway/s3/control.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

std::string_view host_without_port(std::string_view host) { return host.substr(0, host.find(':')); }

// The setting decides about a domain itself too: there, the path names the bucket.
bool is_covered_by_domains(std::string_view host, const std::vector<std::string>& domains) {
  const auto is_host = [host](const std::string& domain) { return equals_ignoring_case(host_without_port(host), domain); };
  return std::ranges::any_of(domains, is_host) || bucket_of_host(host, domains).has_value();
}

task<S3Result<bool>> tenant_has_bucket(const Service& service, const Request& request, std::string tenant, std::string name) {
  const objects::BucketRef bucket(std::move(tenant), std::move(name));
  CO_TRY(const auto found, co_await service.buckets.peek(request, bucket));
  co_return found.has_value();
}

// Version 2 signs the bucket, also where the path does not show it.
bool has_signature_v2(const Request& request) {
  return request.head.get("authorization").starts_with("AWS ") || request.has_parameter("Signature");
}

// The errors that come of reading the first segment of a key as a bucket. Those within a bucket that exists are routine, and
// must not cost another lookup.
bool may_come_of_wrong_bucket(const Request& request, const S3Error& error) {
  return request.bucket.record.id() == 0 && error.code->status < 500 && error.code != &kInvalidArgument;
}

S3Error with_addressing_advice(S3Error error, const HostBucket& named) {
  error.message += fmt::format(
      " (If '{}' in the host name is the bucket, make the client use path-style addressing (such as forcePathStyle), or add '{}' "
      "to the server's setting domains.)",
      named.bucket, named.domain);
  return error;
}

}  // namespace

std::vector<HostBucket> possible_buckets(std::string_view host) {
  constexpr std::size_t kHostBytesMax = 253;
  const std::string name = to_lower(host_without_port(host));
  std::vector<HostBucket> out;
  if (name.size() > kHostBytesMax || name.find_first_not_of("0123456789.") == std::string::npos) return out;
  for (std::size_t dot = name.find('.'); dot != std::string::npos && dot + 1 < name.size(); dot = name.find('.', dot + 1)) {
    if (objects::is_valid_bucket_name(name.substr(0, dot))) out.push_back({name.substr(0, dot), name.substr(dot + 1)});
  }
  std::ranges::reverse(out);
  return out;
}

std::string claimed_tenant(const Service& service, const Request& request, const http::RequestHead* form_fields) {
  std::string key = claimed_access_key(request.head);
  std::string_view token = request.head.get("x-amz-security-token");
  for (const std::string_view name : {"X-Amz-Security-Token", "x-amz-security-token"}) {
    if (token.empty()) token = request.parameter(name);
  }
  if (form_fields != nullptr) {
    const std::string_view credential = form_fields->get("x-amz-credential");
    key = credential.empty() ? form_fields->get("awsaccesskeyid") : credential.substr(0, credential.find('/'));
    token = form_fields->get("x-amz-security-token");
  }
  const auto claimed = service.credentials.find_even_if_suspended(key, token);
  return claimed && claimed->identity ? claimed->identity->tenant : std::string(iam::kDefaultTenant);
}

task<S3Result<std::string>> find_implied_domain(const Service& service, Request& request, const http::RequestHead* form_fields) {
  const std::string_view host = request.head.get("host");
  if (is_covered_by_domains(host, service.options.domains) || is_control_request(request.head)) co_return std::string();
  CO_TRY(request.uri, RequestTarget::parse(request.head.target));
  const bool has_path = request.uri.path != "/";
  // A form is sent to a bucket, so its path is never a key.
  if (request.has_parameter(http::kConsoleOriginParameter) || (form_fields != nullptr && has_path)) co_return std::string();
  const std::string tenant = claimed_tenant(service, request, form_fields);
  const std::vector<HostBucket> possible = possible_buckets(host);
  for (const HostBucket& each : possible) {
    CO_TRY(const bool exists, co_await tenant_has_bucket(service, request, tenant, each.bucket));
    if (exists) co_return each.domain;
  }
  // CreateBucket and HeadBucket name a bucket that need not exist. In path style, they would mean nothing.
  const bool needs_bucket = !has_path && !find_route(request);
  if (!needs_bucket || possible.size() != 1) co_return std::string();
  co_return possible.front().domain;
}

task<S3Error> explain_addressing(const Service& service, const Request& request, S3Error error) {
  const std::string_view host = request.head.get("host");
  if (request.target.virtual_host || request.head.method == "HEAD" || !may_come_of_wrong_bucket(request, error)) co_return error;
  const std::vector<HostBucket> possible = possible_buckets(host);
  if (possible.empty() || is_covered_by_domains(host, service.options.domains) || is_control_request(request.head)) {
    co_return error;
  }
  const HostBucket& named = possible.back();
  if (error.code == &kMethodNotAllowed && request.head.path() == "/") co_return with_addressing_advice(std::move(error), named);
  if (named.bucket.find('.') != std::string::npos || named.bucket == request.target.bucket) co_return error;
  // Only a caller that is authenticated may learn whether there is such a bucket.
  bool is_likely = error.code == &kInvalidBucketName || (error.code == &kSignatureDoesNotMatch && has_signature_v2(request));
  if (request.identity) {
    const auto exists = co_await tenant_has_bucket(service, request, request.identity->tenant, named.bucket);
    is_likely = exists && *exists;
  }
  co_return is_likely ? with_addressing_advice(std::move(error), named) : error;
}

}  // namespace gabion::gateway::s3
