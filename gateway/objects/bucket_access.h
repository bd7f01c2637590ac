// What a bucket says of access to it and to its objects, besides its policy: whose the objects are, which also says whether ACLs
// count, and what is kept from the public whatever ACLs and policies say. Values and pure functions.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/about-object-ownership.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/objects/outcome.h"

#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {

enum class Ownership : std::uint8_t {
  bucket_owner_enforced,   // the bucket's owner owns everything, and there are no ACLs
  bucket_owner_preferred,  // the writer owns his objects, unless he gives the bucket's owner full control
  object_writer,           // the writer owns his objects
  removed,                 // as object_writer: the setting was removed, and nothing is shown for it
};
// "ObjectWriter"; nullopt for what S3 has no setting for.
std::optional<Ownership> parse_ownership(std::string_view name);
std::string_view name_of(Ownership ownership);

struct PublicAccessBlock {
  bool block_public_acls = false;        // no new ones
  bool ignore_public_acls = false;       // those there are grant the public nothing
  bool block_public_policy = false;      // no new one
  bool restrict_public_buckets = false;  // a public policy grants nothing to other tenants
  static PublicAccessBlock everything() { return {true, true, true, true}; }

  void add(const PublicAccessBlock& other);  // what either blocks is blocked
  std::string encode() const;  // as its document has it
};

struct Acl;
class Container;
class DiskRestore;
class Members;

// Everything that says who may use a bucket.
struct BucketAccess {
  BucketAccess() = default;
  std::shared_ptr<const policy::Policy> policy;  // nullptr: it has none
  std::shared_ptr<const Acl> acl;                // nullptr: private
  Ownership ownership = Ownership::bucket_owner_enforced;
  PublicAccessBlock block;
  std::shared_ptr<const Container> container;    // Swift's settings; nullptr: it has none
  std::shared_ptr<const Members> members;        // of a disk; nullptr: it has none
  std::shared_ptr<const DiskRestore> restore;    // of a disk; nullptr: it was never restored
};

// Whether the bucket takes the ACL, for itself or one of its objects: AccessControlListNotSupported, or AccessDenied for a public
// one that is blocked. `owner` is the bucket's.
Outcome<> check_acl(const BucketAccess& bucket, std::string_view owner, const Acl& acl);

// What the documents say. A text that cannot be read has the strictest meaning.
std::shared_ptr<const Ownership> decode_ownership(std::string_view text);
std::shared_ptr<const PublicAccessBlock> decode_public_access_block(std::string_view text);

}  // namespace gabion::gateway::objects
