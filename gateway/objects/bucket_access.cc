#include "gateway/objects/bucket_access.h"

#include <algorithm>

#include "gateway/objects/acl.h"

namespace gabion::gateway::objects {
namespace {

// In the order of Ownership.
constexpr std::string_view kOwnerships[] = {"BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter", "removed"};

constexpr bool PublicAccessBlock::* kSwitches[] = {&PublicAccessBlock::block_public_acls, &PublicAccessBlock::ignore_public_acls,
                                                   &PublicAccessBlock::block_public_policy,
                                                   &PublicAccessBlock::restrict_public_buckets};

}  // namespace

std::string_view name_of(Ownership ownership) { return kOwnerships[static_cast<std::size_t>(ownership)]; }

std::optional<Ownership> parse_ownership(std::string_view name) {
  const auto found = std::find(std::begin(kOwnerships), std::end(kOwnerships), name);
  const auto ownership = static_cast<Ownership>(found - std::begin(kOwnerships));
  if (found == std::end(kOwnerships) || ownership == Ownership::removed) return std::nullopt;
  return ownership;
}

std::shared_ptr<const Ownership> decode_ownership(std::string_view text) {
  if (text == name_of(Ownership::removed)) return std::make_shared<Ownership>(Ownership::removed);
  return std::make_shared<Ownership>(parse_ownership(text).value_or(Ownership::bucket_owner_enforced));
}

void PublicAccessBlock::add(const PublicAccessBlock& other) {
  for (const auto member : kSwitches) this->*member |= other.*member;
}

std::string PublicAccessBlock::encode() const {
  std::string out;
  for (const auto member : kSwitches) out.push_back(this->*member ? '1' : '0');
  return out;
}

std::shared_ptr<const PublicAccessBlock> decode_public_access_block(std::string_view text) {
  auto out = std::make_shared<PublicAccessBlock>();
  for (std::size_t i = 0; i < std::size(kSwitches); ++i) (*out).*kSwitches[i] = i >= text.size() || text[i] != '0';
  return out;
}

Outcome<> check_acl(const BucketAccess& bucket, std::string_view owner, const Acl& acl) {
  static constexpr s3::ErrorCode kAclNotSupported{"AccessControlListNotSupported", 400, "The bucket does not allow ACLs"};
  // What holds anyway may be asked for, as many tools do.
  if (bucket.ownership == Ownership::bucket_owner_enforced && !acl.is_private_to(owner)) return Failure(kAclNotSupported);
  if (!bucket.block.block_public_acls || !acl.is_public()) return {};
  return Failure(s3::kAccessDenied, "The ACL is public, which the public access block of the bucket does not allow.");
}

}  // namespace gabion::gateway::objects
