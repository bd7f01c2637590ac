#include "gateway/objects/rules/facts.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/iam/caller_facts.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/names.h"
#include "gateway/objects/retention.h"
#include "gateway/objects/write_options.h"
#include "gateway/policy/pattern.h"
#include "gateway/policy/rehearsal.h"

namespace gabion::gateway::objects {
namespace {

using policy::Values;

constexpr std::string_view kExistingTag = "s3:existingobjecttag/";
constexpr std::string_view kSentTag = "s3:requestobjecttag/";
constexpr std::string_view kSentTagKeys = "s3:requestobjecttagkeys";
constexpr std::string_view kRetainUntil = "s3:object-lock-retain-until-date";

Values truth(bool value) { return fact_value(value ? "true" : "false"); }
Values number(std::uint64_t value) { return fact_value(std::to_string(value)); }
Values unless_null(const std::string* value) { return value ? fact_value(*value) : Values(); }
Values unless_absent(const std::optional<std::string>& value) { return value ? fact_value(*value) : Values(); }
Values unless_empty(std::string_view value) { return value.empty() ? Values() : fact_value(value); }
std::uint64_t since(WallMicros then, WallMicros now) { return now - std::min(now, then); }

Values tag_value(const TagSet& tags, std::string_view name) {
  const auto found =
      std::ranges::find_if(tags, [&](const metadata::Pair& tag) { return equals_ignoring_case(tag.name(), name); });
  return found == tags.end() ? Values() : fact_value(found->value());
}

bool is_sent_tag(std::string_view key) { return key.starts_with(kSentTag) || key == kSentTagKeys; }

Values source_ip(const CallFacts& facts) {
  facts.call.note_policy_use("aws:SourceIp");
  return facts.call.service ? Values() : fact_value(address_of(facts.call.transport().peer));
}

Values secure_transport(const CallFacts& facts) {
  facts.call.note_policy_use("aws:SecureTransport");
  return truth(facts.call.transport().encrypted);
}

// A day that is begun counts.
Values retention_days(const CallFacts& facts) {
  constexpr WallMicros kWholeDay = 86'400'000'000;
  const Values date = facts.find(kRetainUntil);
  const auto until = date.empty() ? std::nullopt : parse_iso_date(date.front());
  return until ? number((since(facts.now, *until) + kWholeDay - 1) / kWholeDay) : Values();
}

Values signature_age(const CallFacts& facts) {
  const auto signed_at = facts.call.identity ? facts.call.signed_at() : std::nullopt;
  return signed_at ? number(since(*signed_at, facts.now) / 1000) : Values();
}

Values bucket_role(const CallFacts& facts) {
  if (facts.bucket == nullptr || !is_own(facts.call, facts.bucket->record)) return {};
  const iam::Identity& who = *facts.who;
  if (who.kind == iam::Identity::Kind::root && who.session.empty()) return fact_value("owner");
  return member_role(*facts.bucket, who) == ROLE_NONE ? Values() : fact_value("member");
}

struct GeneralKey {
  std::string_view name;
  Values (*value)(const CallFacts& facts);
};

constexpr GeneralKey kGeneralKeys[] = {
    {"aws:sourceip", source_ip},
    {"aws:securetransport", secure_transport},
    {"aws:currenttime", [](const CallFacts& f) { return fact_value(iso_date(f.now)); }},
    {"aws:epochtime", [](const CallFacts& f) { return number(f.now / 1000000); }},
    {"aws:useragent", [](const CallFacts& f) { return unless_null(f.call.transport().user_agent); }},
    {"aws:referer", [](const CallFacts& f) { return unless_null(f.call.transport().referer); }},
    {"aws:requestedregion", [](const CallFacts& f) { return fact_value(f.region); }},
    {"aws:resourceaccount", [](const CallFacts& f) { return fact_value(f.owner); }},
    {"s3:resourceaccount", [](const CallFacts& f) { return fact_value(f.owner); }},
    {"s3:tlsversion", [](const CallFacts& f) { return unless_empty(f.call.transport().tls_version); }},
    {"s3:object-lock-remaining-retention-days", retention_days},
    {"s3:signatureage", signature_age},
    {"gabion:bucketrole", bucket_role},
};

Values encryption_method(const WriteOptions& options) {
  using Method = EncryptionChoice::Method;
  const Method method = options.encryption.method;
  return method == Method::bucket_default ? Values() : fact_value(method == Method::named_key ? "aws:kms" : "AES256");
}

Values if_match(const WriteOptions& options) {
  if (!options.conditions) return {};
  if (options.conditions->if_match_any()) return fact_value("*");
  return options.conditions->if_match().empty() ? Values() : fact_value(options.conditions->if_match(0));
}

struct OptionKey {
  std::string_view name;
  Values (*value)(const WriteOptions& options);
};

constexpr OptionKey kOptionKeys[] = {
    {"s3:x-amz-acl", [](const WriteOptions& o) { return unless_absent(o.canned_acl); }},
    {"s3:x-amz-storage-class", [](const WriteOptions& o) { return unless_absent(o.storage_class); }},
    {"s3:x-amz-server-side-encryption", encryption_method},
    {"s3:x-amz-server-side-encryption-aws-kms-key-id", [](const WriteOptions& o) { return unless_empty(o.encryption.key_id); }},
    {"s3:x-amz-server-side-encryption-customer-algorithm",
     [](const WriteOptions& o) { return o.encryption.customer ? fact_value("AES256") : Values(); }},
    {"s3:object-lock-mode",
     [](const WriteOptions& o) { return o.retention ? fact_value(lock_mode_name(o.retention->mode())) : Values(); }},
    {kRetainUntil, [](const WriteOptions& o) { return o.retention ? fact_value(iso_date(o.retention->until_us())) : Values(); }},
    {"s3:object-lock-legal-hold",
     [](const WriteOptions& o) { return o.legal_hold ? fact_value(*o.legal_hold ? "ON" : "OFF") : Values(); }},
    {"s3:objectcreationoperation", [](const WriteOptions&) { return truth(true); }},
    {"s3:if-match", if_match},
    {"s3:if-none-match",
     [](const WriteOptions& o) { return o.conditions && o.conditions->if_none_match_any() ? fact_value("*") : Values(); }},
};

Values option_fact(const WriteOptions& options, std::string_view key) {
  if (is_sent_tag(key)) return sent_tag_fact(options.attributes.tags(), key);
  const auto* const found = std::ranges::find(kOptionKeys, key, &OptionKey::name);
  return found == std::end(kOptionKeys) ? Values() : found->value(options);
}

Values service_fact(const Call& call, std::string_view key) {
  const ServiceCaller& caller = *call.service;
  if (key == "aws:sourcearn") {
    // Any tenant can create a bucket with the name of the one that the target's owner means.
    const BucketName source = parse_bucket_name(caller.source_bucket, {});
    const bool same_names = source.tenant == parse_bucket_name(call.summary().bucket, {}).tenant;
    return fact_value(std::string("arn:aws:s3:::").append(same_names ? "" : caller.source_account + ":").append(source.bucket));
  }
  if (key == "aws:sourceaccount") return fact_value(caller.source_account);
  if (key == "aws:principalservicename") return fact_value(caller.name);
  return key == "aws:principalisawsservice" ? truth(true) : Values();
}

Values caller_fact(const Call& call, const iam::Identity* who, std::string_view key, WallMicros now) {
  if (call.service) return service_fact(call, key);
  if (who == nullptr) return key == "aws:principaltype" ? fact_value("Anonymous") : Values();
  if (key == "aws:principalisawsservice" || key == "aws:viaawsservice") return truth(false);
  return iam::find_caller_fact(*who, call.access_key, key, now);
}

}  // namespace

policy::Values fact_value(std::string_view value) {
  Values out;
  out.emplace_back(value.substr(0, policy::kComparedBytesMax + 1));
  return out;
}

policy::Values sent_tag_fact(const TagSet& tags, std::string_view key) {
  if (key.starts_with(kSentTag)) return tag_value(tags, key.substr(kSentTag.size()));
  Values names;
  if (key != kSentTagKeys) return names;
  for (const metadata::Pair& tag : tags) names.push_back(tag.name());
  return names;
}

policy::Values CallFacts::find(std::string_view key) const {
  CallState& state = call.state;
  for (const StatedFact* fact = state.stated; fact != nullptr; fact = fact->outer) {
    if (fact->key == key) return unless_absent(fact->value);
  }
  if (state.rehearsal != nullptr) {
    if (Values given = state.rehearsal->find(key); !given.empty()) return given;
  }
  for (const metadata::Pair& begun : state.begun_with) {
    if (key.starts_with("s3:") && key.substr(3) == begun.name()) return fact_value(begun.value());
  }
  if (key.starts_with(kExistingTag)) {
    state.asked_existing_tags = true;
    return state.existing_tags ? tag_value(*state.existing_tags, key.substr(kExistingTag.size())) : Values();
  }
  if (state.sent_tags && is_sent_tag(key)) return sent_tag_fact(*state.sent_tags, key);
  for (const GeneralKey& known : kGeneralKeys) {
    if (known.name == key) return known.value(*this);
  }
  if (!key.starts_with("s3:")) return caller_fact(call, who, key, now);
  Values values = call.find_fact(key);
  return values.empty() && state.writing ? option_fact(*state.writing, key) : values;
}

}  // namespace gabion::gateway::objects
