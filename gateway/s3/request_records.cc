// How an S3 request describes itself to the object layer: for policies, the audit log, the meter and access logs.
#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/s3/facts.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

// Lists cost what writes do; deletions are the only POST requests that are free.
usage::RequestKind kind_of(const Route& route) {
  if (route.method == "DELETE" || route.name == "DeleteObjects") return usage::RequestKind::erase;
  const bool reads = (route.method == "GET" || route.method == "HEAD") && !route.name.starts_with("List");
  return reads ? usage::RequestKind::read : usage::RequestKind::write;
}

// A reader of the log could use a presigned URL as long as it is valid, and a client's key in it forever.
std::string without_secrets(std::string_view target) {
  const std::size_t question = target.find('?');
  if (question == std::string_view::npos) return std::string(target);
  std::string out(target.substr(0, question));
  char separator = '?';
  for (const std::string_view parameter : split(target.substr(question + 1), '&')) {
    const std::string_view sent = parameter.substr(0, parameter.find('='));
    const std::string name = to_lower(percent_decode(sent, Plus::space).value_or(""));
    const bool secret =
        name == "x-amz-signature" || name == "x-amz-security-token" || name == "signature" || name.ends_with("-customer-key");
    out.push_back(std::exchange(separator, '&'));
    out.append(secret ? parameter.substr(0, sent.size() + 1) : parameter);
  }
  return out;
}

struct Resource {
  std::string_view query, name;
};
// Where it is not the parameter in capitals.
constexpr Resource kResources[] = {
    {"policy", "BUCKETPOLICY"},
    {"logging", "LOGGING_STATUS"},
    {"versions", "BUCKETVERSIONS"},
    {"list-type", "BUCKET"},
    {"delete", "MULTI_OBJECT_DELETE"},
    {"uploadId", "UPLOAD"},
    {"attributes", "OBJECT_ATTRIBUTES"},
    {"retention", "OBJECT_LOCK_RETENTION"},
    {"legal-hold", "OBJECT_LOCK_LEGALHOLD"},
    {"object-lock", "OBJECT_LOCK_CONFIGURATION"},
};

std::string resource_name(const Route& route) {
  if (route.run == &upload_part || route.run == &upload_part_copy) return "PART";
  if (route.level == Level::control) return "TAGGING";
  if (route.query.empty()) return route.level == Level::bucket && route.run != &post_object ? "BUCKET" : "OBJECT";
  const auto known = std::find_if(std::begin(kResources), std::end(kResources),
                                  [&](const Resource& resource) { return resource.query == route.query; });
  if (known != std::end(kResources)) return std::string(known->name);
  std::string out = route.level == Level::object && route.query == "tagging" ? "OBJECT_" : "";
  for (const char c : route.query) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    if (is_capital) out.push_back('_');
    out.push_back(c == '-' ? '_' : is_capital ? c : static_cast<char>(c - 'a' + 'A'));
  }
  return out;
}

bool copies(const Route& route) { return route.run == &copy_object || route.run == &upload_part_copy; }

std::string operation_of(const Request& request) {
  const Route& route = *request.route;
  return fmt::format("{}.{}.{}", request.website ? "WEBSITE" : "REST", copies(route) ? "COPY" : route.method,
                     resource_name(route));
}

}  // namespace

objects::Summary Request::summary() const {
  objects::Summary out;
  out.api = "s3";
  if (route) {
    out.operation = route->name;
    out.kind = kind_of(*route);
  }
  out.bucket = target.bucket;
  out.key = target.key;
  out.version = parameter("versionId");
  out.detail = header("x-amz-copy-source");
  out.path = head.path();
  if (access_key.empty()) out.claimed_key = claimed_access_key(head);
  return out;
}

objects::AccessDetails Request::access_details() const {
  objects::AccessDetails out;
  out.operation = operation_of(*this);
  out.request = fmt::format("{} {} HTTP/1.1", head.method, without_secrets(head.target));
  if (!identity) return out;
  out.signature = authentication.scope.empty() ? "SigV2" : "SigV4";
  // The signature of a form is in neither place.
  if (route->run != &post_object) out.authentication = authentication.presigned ? "QueryString" : "AuthHeader";
  return out;
}

policy::Values Request::find_fact(std::string_view key) const { return find_request_fact(*this, key); }

std::optional<WallMicros> Request::signed_at() const { return parse_amz_date(authentication.timestamp); }

void Request::note_setting(std::string_view digest) const {
  if (exchange.head().method == "GET") exchange.set_header("x-gabion-setting", digest);
}

task<void> Request::write_error(const S3Error& error) { return respond_error(*this, error); }

}  // namespace gabion::gateway::s3
