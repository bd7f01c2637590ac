// Reading a configuration snapshot, and opening and sealing the secrets in it. Pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "common/result.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

inline constexpr std::uint32_t kSnapshotFormat = 1;

// corrupt if it cannot be decoded; invalid if a newer release wrote it.
Result<Snapshot> parse_snapshot(std::string_view bytes);

// Replaces a secret with its other form. `owner` is what it is bound to.
using Convert = std::function<void(std::string& secret, const std::string& owner)>;
// Converts the secrets in a record of the accounts. Fields that this release does not declare, such as the count of sign-outs,
// stay.
Result<void> convert_account_secrets(metadata::Record& record, const Convert& convert);

// The content of one of the bucket's documents; nullptr: it has none of the kind.
const std::string* find_document(const metadata::Bucket& bucket, metadata::DocumentKind kind);

}  // namespace gabion::backup::restore
