#include "gateway/s3/facts.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/http/claimed_client.h"
#include "gateway/s3/copy_source.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/tags.h"
#include "gateway/s3/version_operations.h"

namespace gabion::gateway::s3 {
namespace {

using objects::fact_value;
using policy::Values;

constexpr std::string_view kHeaderKeys = "s3:x-amz-";
constexpr std::string_view kSentTags = "s3:requestobjecttag";

Values unless_null(const std::optional<std::string>& value) { return value ? fact_value(*value) : Values(); }
Values unless_null(const std::string* value) { return value ? fact_value(*value) : Values(); }

// The source of a copy is "bucket/key", however it was written.
Values header_value(const Request& request, std::string_view name) {
  const std::string* value = request.find_header(name);
  if (name == "x-amz-content-sha256" && request.header(name).empty() && request.header("authorization").starts_with("AWS4")) {
    return fact_value("UNSIGNED-PAYLOAD");
  }
  if (!value || name != "x-amz-copy-source") return unless_null(value);
  const auto source = named_copy_source(request);
  return source ? fact_value(source->bucket + "/" + source->key) : Values();
}

// Those that the request would give to the object. A header that cannot be read is refused by the operation.
TagSet sent_tags(const Request& request) {
  if (request.sent_tags) return *request.sent_tags;
  auto tags = parse_tag_header(request.header("x-amz-tagging"));
  return tags ? *std::move(tags) : TagSet();
}

bool runs(const Request& request, std::initializer_list<Operation> operations) {
  return request.route && std::find(operations.begin(), operations.end(), request.route->run) != operations.end();
}

// Headers that the operation takes no notice of say nothing of a lock.
const std::string* lock_header(const Request& request, std::string_view name) {
  return runs(request, {&put_object, &post_object, &copy_object, &create_multipart_upload}) ? request.find_header(name) : nullptr;
}

const metadata::Lock* lock_in_body(const Request& request) {
  return request.sent_lock && request.sent_lock->has_value() ? &**request.sent_lock : nullptr;
}

Values asked_lock_mode(const Request& request) {
  const metadata::Lock* const lock = lock_in_body(request);
  if (lock && lock->mode() != metadata::LOCK_NONE) return fact_value(lock_mode_name(lock->mode()));
  return unless_null(lock_header(request, "x-amz-object-lock-mode"));
}

Values asked_legal_hold(const Request& request) {
  const metadata::Lock* const lock = lock_in_body(request);
  if (lock && runs(request, {&put_object_legal_hold})) return fact_value(lock->legal_hold() ? "ON" : "OFF");
  return unless_null(lock_header(request, "x-amz-object-lock-legal-hold"));
}

Values asked_retention_date(const Request& request) {
  const metadata::Lock* const lock = lock_in_body(request);
  if (lock && lock->mode() != metadata::LOCK_NONE) return fact_value(iso_date(lock->until_us()));
  const std::string* const text = lock_header(request, "x-amz-object-lock-retain-until-date");
  const auto until = text ? parse_iso_day_or_date(*text) : std::nullopt;
  return until ? fact_value(iso_date(*until)) : Values();
}

Values creates_object(const Request& request) {
  if (runs(request, {&create_multipart_upload, &upload_part, &upload_part_copy})) return fact_value("false");
  const bool creates = runs(request, {&put_object, &post_object, &copy_object, &complete_multipart_upload, &rename_object});
  return creates ? fact_value("true") : Values();
}

Values signature_version(const Request& request) {
  if (!request.identity) return {};
  return fact_value(request.authentication.scope.empty() ? "AWS" : "AWS4-HMAC-SHA256");
}

Values authentication_type(const Request& request) {
  if (!request.identity) return {};
  if (runs(request, {&post_object})) return fact_value("POST");
  return fact_value(request.authentication.presigned ? "REST-QUERY-STRING" : "REST-HEADER");
}

struct Key {
  std::string_view name;  // lower case
  Values (*value)(const Request& request);
};

constexpr Key kKeys[] = {
    {"s3:prefix", [](const Request& r) { return unless_null(r.find_parameter("prefix")); }},
    {"s3:delimiter", [](const Request& r) { return unless_null(r.find_parameter("delimiter")); }},
    {"s3:max-keys", [](const Request& r) { return unless_null(r.find_parameter("max-keys")); }},
    {"s3:versionid", [](const Request& r) { return unless_null(r.find_parameter("versionId")); }},
    {"s3:object-lock-mode", asked_lock_mode},
    {"s3:object-lock-legal-hold", asked_legal_hold},
    {"s3:object-lock-retain-until-date", asked_retention_date},
    {"s3:objectcreationoperation", creates_object},
    {"s3:if-match", [](const Request& r) { return unless_null(r.joined_header("if-match")); }},
    // Policies demand it so that nothing is replaced. Tags, which AWS does not take here, would not see to that.
    {"s3:if-none-match", [](const Request& r) { return r.header("if-none-match") == "*" ? fact_value("*") : Values(); }},
    {"s3:signatureversion", signature_version},
    {"s3:authtype", authentication_type},
};

}  // namespace

policy::Values find_request_fact(const Request& request, std::string_view key) {
  if (key == http::kClaimedClientFact) {
    const auto hops = http::claimed_client(request.head);
    return Values(hops.begin(), hops.end());
  }
  if (key.starts_with(kHeaderKeys)) return header_value(request, key.substr(3));
  if (key.starts_with(kSentTags)) return objects::sent_tag_fact(sent_tags(request), key);
  for (const Key& known : kKeys) {
    if (known.name == key) return known.value(request);
  }
  return {};
}

}  // namespace gabion::gateway::s3
