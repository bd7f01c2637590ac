// OpaqueIds gives the ids of versions the form that clients see. In the metadata an id is a number that counts whatever its group
// of keys does, for all tenants. Clients see it encrypted, so that it tells nobody what others do. Ids of before that was so are
// shown as they always were, as clients remember them. A plain value; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/crypto/aead.h"

namespace gabion {

class OpaqueIds {
 public:
  static constexpr std::size_t kBytes = 8;       // of an id in the metadata
  static constexpr unsigned char kHidden = 0x80;  // set in the first byte of those that are to be encrypted

  OpaqueIds() = default;
  // `secret` is the cluster's, for ever.
  explicit OpaqueIds(const SecretKey& secret) : secret_(secret) {}

  std::string text(std::string_view id) const;  // lower-case hexadecimal digits
  // nullopt for what text() never gave.
  std::optional<std::string> parse(std::string_view text) const;

 private:
  SecretKey secret_;
};

}  // namespace gabion
