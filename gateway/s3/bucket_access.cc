#include "gateway/s3/bucket_access.h"

#include <algorithm>

namespace gabion::gateway::s3 {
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

}  // namespace gabion::gateway::s3
