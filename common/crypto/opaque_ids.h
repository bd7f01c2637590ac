// OpaqueIds gives the ids of versions the form that clients see. In the metadata an id is a number that counts whatever its group
// of keys does, for all tenants. Clients see it encrypted, so that it tells nobody what others do. Ids of before that was so are
// shown as they always were, as clients remember them. A handle: copies share the secret. Thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/crypto/aead.h"

namespace gabion {

class OpaqueIds {
 public:
  static constexpr std::size_t kBytes = 8;       // of an id in the metadata
  static constexpr unsigned char kHidden = 0x80;  // set in the first byte of those that are to be encrypted

  OpaqueIds() = default;  // a secret of zeros that cannot be replaced; allocates nothing
  explicit OpaqueIds(const SecretKey& secret);

  // The secret is the cluster's. Only the restore of a backup onto an empty cluster replaces it.
  void replace(const SecretKey& secret) const;

  std::string text(std::string_view id) const;  // lower-case hexadecimal digits
  // nullopt for what text() never gave.
  std::optional<std::string> parse(std::string_view text) const;

 private:
  struct State;
  const SecretKey& secret() const;

  std::shared_ptr<State> state_;
};

}  // namespace gabion
