#include "gateway/objects/acl.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::objects {
namespace {

// In the order of Permission. The letters are what is stored.
constexpr std::string_view kPermissions[] = {"READ", "WRITE", "READ_ACP", "WRITE_ACP", "FULL_CONTROL"};
constexpr std::string_view kLetters = "rwRWF";

struct Group {
  std::string_view name;
  std::string_view uri;
};
constexpr Group kGroups[] = {
    {kAllUsers, "http://acs.amazonaws.com/groups/global/AllUsers"},
    {kAuthenticatedUsers, "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"},
    {kLogDelivery, "http://acs.amazonaws.com/groups/s3/LogDelivery"},
};

struct Permitted {
  std::string_view action;
  Permission permission;
};
// WRITE has the deletion of objects, as it has their replacement. Uploads are finished and given up by whoever knows their ids.
constexpr Permitted kOnBuckets[] = {
    {"s3:ListBucket", Permission::read},
    {"s3:ListBucketVersions", Permission::read},
    {"s3:ListBucketMultipartUploads", Permission::read},
    {"s3:PutObject", Permission::write},
    {"s3:DeleteObject", Permission::write},
    {"s3:AbortMultipartUpload", Permission::write},
    {"s3:ListMultipartUploadParts", Permission::write},
    {"s3:GetBucketAcl", Permission::read_acp},
    {"s3:PutBucketAcl", Permission::write_acp},
};
constexpr Permitted kOnObjects[] = {
    {"s3:GetObject", Permission::read},
    {"s3:GetObjectVersion", Permission::read},
    {"s3:GetObjectAttributes", Permission::read},
    {"s3:GetObjectVersionAttributes", Permission::read},
    {"s3:GetObjectAcl", Permission::read_acp},
    {"s3:GetObjectVersionAcl", Permission::read_acp},
    {"s3:PutObjectAcl", Permission::write_acp},
    {"s3:PutObjectVersionAcl", Permission::write_acp},
};

// What a canned ACL grants besides the owner's full control; no permission: nothing.
struct Canned {
  std::string_view name;
  std::string_view grantee;  // empty: the bucket's owner, in ACLs of objects alone
  std::optional<Permission> first, second;
};
constexpr Canned kCanned[] = {
    {"private", {}, {}, {}},
    {"public-read", kAllUsers, Permission::read, {}},
    {"public-read-write", kAllUsers, Permission::read, Permission::write},
    {"authenticated-read", kAuthenticatedUsers, Permission::read, {}},
    {"bucket-owner-read", {}, Permission::read, {}},
    {"bucket-owner-full-control", {}, Permission::full_control, {}},
    {"aws-exec-read", {}, {}, {}},  // to AWS's EC2, which is not here
    {"log-delivery-write", kLogDelivery, Permission::write, Permission::read_acp},
};

template <std::size_t N>
std::optional<Permission> find(const Permitted (&table)[N], std::string_view action) {
  const auto found = std::find_if(std::begin(table), std::end(table), [&](const Permitted& e) { return e.action == action; });
  return found == std::end(table) ? std::nullopt : std::optional(found->permission);
}

policy::Answer answer_to(std::string_view grantee, const policy::Caller& caller, bool ignore_public) {
  const bool has_account = !caller.account.empty();
  if (grantee == kAllUsers) return ignore_public ? policy::Answer::none : policy::Answer::allow;
  if (grantee == kAuthenticatedUsers) return has_account && !ignore_public ? policy::Answer::allow : policy::Answer::none;
  if (grantee == kLogDelivery) return caller.service == kLogService ? policy::Answer::allow : policy::Answer::none;
  return has_account && grantee == caller.account ? policy::Answer::delegated : policy::Answer::none;
}

}  // namespace

std::string_view name_of(Permission permission) { return kPermissions[static_cast<std::size_t>(permission)]; }

std::optional<Permission> parse_permission(std::string_view name) {
  const auto found = std::find(std::begin(kPermissions), std::end(kPermissions), name);
  if (found == std::end(kPermissions)) return std::nullopt;
  return static_cast<Permission>(found - std::begin(kPermissions));
}

std::string_view group_uri(std::string_view group) {
  for (const Group& known : kGroups) {
    if (known.name == group) return known.uri;
  }
  return {};
}

std::optional<std::string_view> group_of_uri(std::string_view uri) {
  for (const Group& known : kGroups) {
    if (known.uri == uri) return known.name;
  }
  return std::nullopt;
}

std::optional<Permission> needed_for(std::string_view action, AclOf of) {
  return of == AclOf::bucket ? find(kOnBuckets, action) : find(kOnObjects, action);
}

Acl Acl::private_to(std::string_view owner) { return Acl({{Permission::full_control, std::string(owner)}}); }

std::optional<Acl> Acl::canned(std::string_view name, AclOf of, std::string_view owner, std::string_view bucket_owner) {
  const auto found = std::find_if(std::begin(kCanned), std::end(kCanned), [&](const Canned& each) { return each.name == name; });
  if (found == std::end(kCanned) || (found->grantee == kLogDelivery && of == AclOf::object)) return std::nullopt;
  Acl out = private_to(owner);
  const std::string grantee(found->grantee.empty() ? bucket_owner : found->grantee);
  if (grantee == owner) return out;
  if (found->first) out.add({*found->first, grantee});
  if (found->second) out.add({*found->second, grantee});
  return out;
}

bool Acl::is_public() const {
  return std::any_of(grants.begin(), grants.end(), [](const Grant& grant) {
    return grant.grantee == kAllUsers || grant.grantee == kAuthenticatedUsers;
  });
}

bool Acl::is_private_to(std::string_view owner) const {
  const auto is_owners = [&](const Grant& grant) { return grant.grantee == owner; };
  const auto is_full = [](const Grant& grant) { return grant.permission == Permission::full_control; };
  return std::all_of(grants.begin(), grants.end(), is_owners) && std::any_of(grants.begin(), grants.end(), is_full);
}

void Acl::add(Grant grant) {
  if (std::find(grants.begin(), grants.end(), grant) == grants.end()) grants.push_back(std::move(grant));
}

policy::Answer Acl::answer(Permission needed, const policy::Caller& caller, bool ignore_public) const {
  policy::Answer out = policy::Answer::none;
  for (const Grant& grant : grants) {
    if (grant.permission != needed && grant.permission != Permission::full_control) continue;
    out = std::max(out, answer_to(grant.grantee, caller, ignore_public));
  }
  return out;
}

// "Facme;r*;": a letter and a grantee each. None at all is ";".
std::string Acl::encode() const {
  std::string out;
  for (const Grant& grant : grants) {
    out.push_back(kLetters[static_cast<std::size_t>(grant.permission)]);
    out.append(grant.grantee).push_back(';');
  }
  return out.empty() ? ";" : out;
}

std::shared_ptr<const Acl> decode_acl(std::string_view text) {
  auto out = std::make_shared<Acl>();
  for (const std::string_view grant : split(text, ';')) {
    if (grant.empty()) continue;
    const auto letter = kLetters.find(grant.front());
    if (letter == std::string_view::npos) return std::make_shared<Acl>();
    out->grants.push_back({static_cast<Permission>(letter), std::string(grant.substr(1))});
  }
  return out;
}

Acl acl_of_object(std::string_view text, std::string_view owner) {
  return text.empty() ? Acl::private_to(owner) : *decode_acl(text);
}

}  // namespace gabion::gateway::objects
