// Acl is an access control list: whom the owner of a bucket or object grants what, beside all policies. It only ever permits.
// Immutable once it is shared. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {

inline constexpr std::size_t kGrantsMax = 100;

enum class Permission : std::uint8_t { read, write, read_acp, write_acp, full_control };
std::string_view name_of(Permission permission);  // "READ_ACP"
std::optional<Permission> parse_permission(std::string_view name);

// Groups are written as no tenant can be called.
inline constexpr std::string_view kAllUsers = "*";
inline constexpr std::string_view kAuthenticatedUsers = "@";
inline constexpr std::string_view kLogDelivery = "+";  // kLogService
inline constexpr std::string_view kLogService = "logging.s3.amazonaws.com";  // that writes access logs
std::string_view group_uri(std::string_view group);    // empty for a tenant
std::optional<std::string_view> group_of_uri(std::string_view uri);

struct Grant {
  Permission permission = Permission::read;
  std::string grantee;  // a tenant's name, or a group
  bool operator==(const Grant&) const = default;
};

// What the ACL is of: the same permission means other actions.
enum class AclOf : std::uint8_t { bucket, object };
// What has to be granted for an action; nullopt: no ACL permits it.
std::optional<Permission> needed_for(std::string_view action, AclOf of);

struct Acl {
  Acl() = default;
  explicit Acl(std::vector<Grant> list) : grants(std::move(list)) {}
  static Acl private_to(std::string_view owner);
  // What x-amz-acl names; nullopt: there is none of this name for a bucket or an object.
  static std::optional<Acl> canned(std::string_view name, AclOf of, std::string_view owner, std::string_view bucket_owner);

  bool is_public() const;  // it grants a group anything that everybody can be in
  // Whether the owner has full control, and nobody else has anything.
  bool is_private_to(std::string_view owner) const;
  void add(Grant grant);  // each once
  // As policies answer. A tenant's grant is delegated: the tenant decides who of it has it.
  policy::Answer answer(Permission needed, const policy::Caller& caller, bool ignore_public) const;

  // As documents and versions have it; never empty.
  std::string encode() const;

  std::vector<Grant> grants;
};

// An ACL that cannot be read grants nothing.
std::shared_ptr<const Acl> decode_acl(std::string_view text);
// What a version has, for which an empty text means private.
Acl acl_of_object(std::string_view text, std::string_view owner);

}  // namespace gabion::gateway::objects
