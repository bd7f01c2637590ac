#include "gateway/s3/facts.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/iam/caller_facts.h"
#include "gateway/policy/pattern.h"
#include "gateway/s3/copy_source.h"
#include "gateway/s3/delivery.h"
#include "gateway/s3/lock_bodies.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/tags.h"
#include "gateway/s3/version_operations.h"

namespace gabion::gateway::s3 {
namespace {

using policy::Values;

constexpr std::string_view kHeaderKeys = "s3:x-amz-";

// Of a long value only as much as shows that it is too long to be compared: it is asked for again and again.
Values one(std::string_view value) {
  Values out;
  out.emplace_back(value.substr(0, policy::kComparedBytesMax + 1));
  return out;
}
Values truth(bool value) { return one(value ? "true" : "false"); }
Values number(std::uint64_t value) { return one(std::to_string(value)); }
Values unless_null(const std::optional<std::string>& value) { return value ? one(*value) : Values(); }
Values unless_null(const std::string* value) { return value ? one(*value) : Values(); }
std::uint64_t since(WallMicros then, WallMicros now) { return now - std::min(now, then); }

Values signature_age(const RequestFacts& facts) {
  const auto signed_at = parse_amz_date(facts.request.authentication.timestamp);
  return signed_at ? number(since(*signed_at, facts.now) / 1000) : Values();
}

// The source of a copy is "bucket/key", however it was written.
Values header_value(const Request& request, std::string_view name) {
  for (const http::Header& header : request.begun_with) {
    if (header.name == name) return one(header.value);
  }
  const std::string* value = request.find_header(name);
  if (!value || name != "x-amz-copy-source") return unless_null(value);
  const auto source = parse_copy_source(*value, request.version_ids);
  return source ? one(source->bucket + "/" + source->key) : Values();
}

constexpr std::string_view kExistingTag = "s3:existingobjecttag/";
constexpr std::string_view kSentTag = "s3:requestobjecttag/";
constexpr std::string_view kSentTagKeys = "s3:requestobjecttagkeys";

Values tag_value(const TagSet& tags, std::string_view key) {
  const auto found =
      std::find_if(tags.begin(), tags.end(), [&](const metadata::Pair& tag) { return equals_ignoring_case(tag.name(), key); });
  return found == tags.end() ? Values() : one(found->value());
}

// Those that the request would give to the object. A header that cannot be read is refused by the operation.
TagSet sent_tags(const Request& request) {
  if (request.sent_tags) return *request.sent_tags;
  auto tags = parse_tag_header(request.header("x-amz-tagging"));
  return tags ? *std::move(tags) : TagSet();
}

Values tag_fact(const Request& request, std::string_view key) {
  if (key.starts_with(kExistingTag)) {
    request.existing_tags.asked = true;
    return request.existing_tags.known ? tag_value(*request.existing_tags.known, key.substr(kExistingTag.size())) : Values();
  }
  const TagSet tags = sent_tags(request);
  if (key.starts_with(kSentTag)) return tag_value(tags, key.substr(kSentTag.size()));
  Values keys;
  for (const metadata::Pair& tag : tags) keys.push_back(tag.name());
  return keys;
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

Values asked_lock_mode(const RequestFacts& facts) {
  const metadata::Lock* const lock = lock_in_body(facts.request);
  if (lock && lock->mode() != metadata::LOCK_NONE) return one(lock_mode_name(lock->mode()));
  return unless_null(lock_header(facts.request, "x-amz-object-lock-mode"));
}

Values asked_legal_hold(const RequestFacts& facts) {
  const metadata::Lock* const lock = lock_in_body(facts.request);
  if (lock && runs(facts.request, {&put_object_legal_hold})) return one(lock->legal_hold() ? "ON" : "OFF");
  return unless_null(lock_header(facts.request, "x-amz-object-lock-legal-hold"));
}

std::optional<WallMicros> asked_retention_end(const Request& request) {
  const metadata::Lock* const lock = lock_in_body(request);
  if (lock && lock->mode() != metadata::LOCK_NONE) return lock->until_us();
  const std::string* const text = lock_header(request, "x-amz-object-lock-retain-until-date");
  return text ? parse_iso_date(*text) : std::nullopt;
}

Values asked_retention_date(const RequestFacts& facts) {
  const auto until = asked_retention_end(facts.request);
  return until ? one(iso_date(*until)) : Values();
}

// A day that is begun counts.
Values asked_retention_days(const RequestFacts& facts) {
  constexpr WallMicros kWholeDay = 86'400'000'000;
  const auto until = asked_retention_end(facts.request);
  return until ? number((since(facts.now, *until) + kWholeDay - 1) / kWholeDay) : Values();
}

Values creates_object(const RequestFacts& facts) {
  if (runs(facts.request, {&create_multipart_upload, &upload_part, &upload_part_copy})) return truth(false);
  const bool creates = runs(facts.request, {&put_object, &post_object, &copy_object, &complete_multipart_upload, &rename_object});
  return creates ? truth(true) : Values();
}

Values source_ip(const RequestFacts& facts) {
  facts.request.head.note_policy_use("aws:SourceIp");
  return facts.request.service ? Values() : one(address_of(facts.request.head.peer));
}

Values secure_transport(const RequestFacts& facts) {
  facts.request.head.note_policy_use("aws:SecureTransport");
  return truth(facts.request.head.encrypted);
}

struct Key {
  std::string_view name;  // lower case
  Values (*value)(const RequestFacts& facts);
};

constexpr Key kKeys[] = {
    {"aws:sourceip", source_ip},
    {"aws:securetransport", secure_transport},
    {"aws:currenttime", [](const RequestFacts& f) { return one(iso_date(f.now)); }},
    {"aws:epochtime", [](const RequestFacts& f) { return number(f.now / 1000000); }},
    {"aws:useragent", [](const RequestFacts& f) { return unless_null(f.request.head.find("user-agent")); }},
    {"aws:referer", [](const RequestFacts& f) { return unless_null(f.request.head.find("referer")); }},
    {"aws:requestedregion", [](const RequestFacts& f) { return one(f.region); }},
    {"aws:resourceaccount", [](const RequestFacts& f) { return one(f.owner); }},
    {"s3:resourceaccount", [](const RequestFacts& f) { return one(f.owner); }},
    {"s3:prefix", [](const RequestFacts& f) { return unless_null(f.request.find_parameter("prefix")); }},
    {"s3:delimiter", [](const RequestFacts& f) { return unless_null(f.request.find_parameter("delimiter")); }},
    {"s3:max-keys", [](const RequestFacts& f) { return unless_null(f.request.find_parameter("max-keys")); }},
    {"s3:versionid", [](const RequestFacts& f) { return unless_null(f.request.find_parameter("versionId")); }},
    {"s3:locationconstraint", [](const RequestFacts& f) { return runs(f.request, {&create_bucket}) ? one(f.region) : Values(); }},
    {"s3:object-lock-mode", asked_lock_mode},
    {"s3:object-lock-legal-hold", asked_legal_hold},
    {"s3:object-lock-retain-until-date", asked_retention_date},
    {"s3:object-lock-remaining-retention-days", asked_retention_days},
    {"s3:objectcreationoperation", creates_object},
    {"s3:if-match", [](const RequestFacts& f) { return unless_null(f.request.joined_header("if-match")); }},
    // Policies demand it so that nothing is replaced. Tags, which AWS does not take here, would not see to that.
    {"s3:if-none-match", [](const RequestFacts& f) { return f.request.header("if-none-match") == "*" ? one("*") : Values(); }},
    {"s3:tlsversion",
     [](const RequestFacts& f) { return f.request.head.tls_version.empty() ? Values() : one(f.request.head.tls_version); }},
};

// Absent when the sender has no credentials.
constexpr Key kSignatureKeys[] = {
    {"s3:signatureversion",
     [](const RequestFacts& f) { return one(f.request.authentication.scope.empty() ? "AWS" : "AWS4-HMAC-SHA256"); }},
    {"s3:authtype",
     [](const RequestFacts& f) {
       if (f.request.route && f.request.route->run == &post_object) return one("POST");
       return one(f.request.authentication.presigned ? "REST-QUERY-STRING" : "REST-HEADER");
     }},
    {"s3:signatureage", signature_age},
    {"aws:principalisawsservice", [](const RequestFacts&) { return truth(false); }},
    {"aws:viaawsservice", [](const RequestFacts&) { return truth(false); }},
};

}  // namespace

policy::Values RequestFacts::find(std::string_view key) const {
  for (const StatedFact* fact = request.stated; fact != nullptr; fact = fact->outer) {
    if (fact->key == key) return fact->value ? one(*fact->value) : Values();
  }
  if (key.starts_with(kHeaderKeys)) return header_value(request, key.substr(3));
  if (key.starts_with(kExistingTag) || key.starts_with(kSentTag) || key == kSentTagKeys) return tag_fact(request, key);
  for (const Key& known : kKeys) {
    if (known.name == key) return known.value(*this);
  }
  if (request.service) return find_service_fact(*request.service, request.target.bucket, key);
  const auto& sender = request.authentication;
  if (!sender.identity) return key == "aws:principaltype" ? one("Anonymous") : Values();
  for (const Key& known : kSignatureKeys) {
    if (known.name == key) return known.value(*this);
  }
  return iam::find_caller_fact(*sender.identity, sender.access_key, key, now);
}

}  // namespace gabion::gateway::s3
