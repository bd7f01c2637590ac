#include "gateway/objects/container_acl.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/namesakes.h"
#include "gateway/objects/acl_users.h"
#include "gateway/objects/buckets.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::string_view kReferrer = ".r:";
constexpr std::string_view kListings = ".rlistings";
constexpr std::string_view kReferrerNames[] = {".r", ".ref", ".referer", ".referrer"};

constexpr std::string_view kObjectReads[] = {"s3:GetObject", "s3:GetObjectVersion"};
constexpr std::string_view kListingReads[] = {"s3:ListBucket", "s3:ListBucketVersions"};
constexpr std::string_view kObjectWrites[] = {"s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion",
                                              "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"};
constexpr std::string_view kContainerWrites[] = {"s3:CreateBucket", "s3:DeleteBucket", "s3:PutBucketTagging",
                                                 "s3:PutBucketVersioning"};
constexpr std::string_view kAdministration[] = {"s3:GetBucketAcl", "s3:PutBucketAcl", kAccountAdminAction};

bool is_among(std::span<const std::string_view> names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// What follows ".r:".
Outcome<std::string> clean_referrer(std::string_view host, std::string_view element) {
  const bool negated = host.starts_with('-');
  if (negated) host = trim(host.substr(1));
  if (host != "*" && host.starts_with('*')) host = trim(host.substr(1));
  if (host.empty() || host == ".") {
    return Failure(s3::kInvalidArgument, fmt::format("No host/domain value after referrer designation in ACL: '{}'", element));
  }
  return fmt::format("{}{}{}", kReferrer, negated ? "-" : "", host);
}

std::string_view without_account_prefix(std::string_view element) { return element.substr(element.starts_with("AUTH_") ? 5 : 0); }

bool is_everybody(std::string_view element) {
  return without_account_prefix(element) == "*" || without_account_prefix(element) == "*:*";
}

using Records = google::protobuf::RepeatedPtrField<metadata::Pair>;

// Whether the caller is the user who was meant by `name` when the element was set.
bool is_meant_user(std::string_view element, std::string_view name, const Records& records, const iam::Identity& who) {
  Creator meant;
  const auto record = std::ranges::find(records, std::string(kAclUserPrefix).append(element), &metadata::Pair::name);
  if (record != records.end() && !meant.ParseFromString(record->value())) return false;
  if (!meant.id().empty()) return meant.id() == who.id;
  if (who.kind == iam::Identity::Kind::root) return name == "root";
  const bool is_user = who.kind == iam::Identity::Kind::user || who.kind == iam::Identity::Kind::service;
  return is_user && std::ranges::any_of(iam::names_in_policies(who), [&](const std::string& stored) {
           const iam::NumberedArn own(stored);
           return own.namesakes == meant.namesakes() && equals_ignoring_case(own.name, name);
         });
}

// Keystone's clients write ids where TempAuth's write names.
bool names_caller(std::string_view element, const Records& records, const AclQuestion& question) {
  const iam::Identity* const who = question.identity;
  if (who == nullptr || element.starts_with('.')) return false;
  if (is_everybody(element)) return !question.ignore_public;
  const std::size_t colon = element.find(':');
  const std::string_view tenant = without_account_prefix(element.substr(0, colon));
  if (tenant != "*" && tenant != who->tenant && tenant != who->account) return false;
  const std::string_view user = colon == std::string_view::npos ? "*" : element.substr(colon + 1);
  if (user == "*" || user == who->id) return true;
  // Any tenant can create a user of any name, so only an id counts without the tenant.
  return tenant != "*" && is_meant_user(element, user, records, *who);
}

template <class Elements>
bool any_names_caller(const Elements& elements, const Records& records, const AclQuestion& question) {
  return std::ranges::any_of(elements, [&](std::string_view element) { return names_caller(element, records, question); });
}

std::string host_of_url(std::string_view url) {
  const std::size_t scheme = url.find("//");
  if (scheme == std::string_view::npos) return {};
  url.remove_prefix(scheme + 2);
  url = url.substr(0, url.find_first_of("/?#"));
  url.remove_prefix(url.rfind('@') + 1);
  return to_lower(url.substr(0, url.find(':')));
}

// The last element that matches decides.
bool allows_referrer(const std::vector<std::string_view>& elements, std::string_view referer) {
  const std::string host = host_of_url(referer);
  bool allowed = false;
  for (const std::string_view element : elements) {
    if (!element.starts_with(kReferrer)) continue;
    std::string pattern = to_lower(element.substr(kReferrer.size()));
    const bool negated = pattern.starts_with('-');
    if (negated) pattern.erase(0, 1);
    if (pattern == "*" || pattern == host || (pattern.starts_with('.') && host.ends_with(pattern))) allowed = !negated;
  }
  return allowed;
}

policy::Answer answer_of(bool allowed) { return allowed ? policy::Answer::allow : policy::Answer::none; }

}  // namespace

Outcome<std::string> clean_container_acl(std::string_view text, bool for_writing) {
  if (!is_valid_utf8(text)) return Failure(s3::kInvalidArgument, "The ACL is not valid UTF-8.");
  std::string out;
  for (const std::string_view written : split(text, ',')) {
    const std::string_view element = trim(written);
    if (element.empty()) continue;
    const std::size_t colon = element.find(':');
    const std::string_view designator = trim(element.substr(0, colon));
    std::string cleaned(element);
    if (colon != std::string_view::npos && designator.starts_with('.')) {
      if (!is_among(kReferrerNames, designator)) {
        return Failure(s3::kInvalidArgument, fmt::format("Unknown designator '{}' in ACL: '{}'", designator, element));
      }
      if (for_writing) return Failure(s3::kInvalidArgument, fmt::format("Referrers not allowed in write ACL: '{}'", element));
      TRY(cleaned, clean_referrer(trim(element.substr(colon + 1)), element));
    }
    out.append(out.empty() ? "" : ",").append(cleaned);
  }
  return out;
}

bool is_public_container_acl(std::string_view acl) {
  return std::ranges::any_of(split(acl, ','), [](std::string_view element) {
    return is_everybody(element) || (element.starts_with(kReferrer) && !element.starts_with(".r:-"));
  });
}

std::vector<std::string_view> newly_granted_actions(std::string_view before, std::string_view after, bool for_writing) {
  const auto old = split(before, ','), elements = split(after, ',');
  const bool had_exception = before.find(".r:-") != std::string_view::npos;
  const auto is_old = [&](std::string_view element) { return is_among(old, element); };
  if (after.empty() || after == before || (!had_exception && std::ranges::all_of(elements, is_old))) return {};
  if (for_writing) return {"s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"};
  const auto is_referrer = [](std::string_view element) { return element.starts_with(kReferrer); };
  if (std::ranges::all_of(elements, is_referrer)) return {"s3:GetObject"};
  return {"s3:GetObject", "s3:ListBucket", "s3:ListBucketVersions"};
}

std::vector<std::string_view> account_admin_actions() {
  using Actions = std::span<const std::string_view>;
  std::vector<std::string_view> out;
  for (const Actions actions : {Actions(kObjectReads), Actions(kListingReads), Actions(kObjectWrites), Actions(kContainerWrites),
                                Actions(kAdministration)}) {
    out.insert(out.end(), actions.begin(), actions.end());
  }
  out.emplace_back("s3:ListAllMyBuckets");
  return out;
}

policy::Answer ask_container_acl(const Container& container, const AclQuestion& question) {
  // As in Swift, older versions are for those who have access to the account.
  if (question.action.ends_with("ObjectVersion")) return policy::Answer::none;
  if (is_among(kObjectWrites, question.action)) {
    return answer_of(any_names_caller(split(container.write_acl(), ','), container.creators(), question));
  }
  const bool lists = is_among(kListingReads, question.action);
  if (!lists && !is_among(kObjectReads, question.action)) return policy::Answer::none;
  const auto elements = split(container.read_acl(), ',');
  if (any_names_caller(elements, container.creators(), question)) return policy::Answer::allow;
  return answer_of(!question.ignore_public && allows_referrer(elements, question.referer) &&
                   (!lists || is_among(elements, kListings)));
}

policy::Answer ask_account_acl(const Account& account, const AclQuestion& question) {
  const std::string_view action = question.action;
  const bool reads = is_among(kObjectReads, action) || is_among(kListingReads, action) || action == "s3:ListAllMyBuckets";
  const bool writes = is_among(kObjectWrites, action) || is_among(kContainerWrites, action);
  // An account is never opened to everybody.
  AclQuestion named = question;
  named.ignore_public = true;
  if (reads && any_names_caller(account.readers(), account.creators(), named)) return policy::Answer::allow;
  if ((reads || writes) && any_names_caller(account.writers(), account.creators(), named)) return policy::Answer::allow;
  return answer_of((reads || writes || is_among(kAdministration, action)) &&
                   any_names_caller(account.admins(), account.creators(), named));
}

}  // namespace gabion::gateway::objects
