// The files at the root of a repository: `format`, which says what the folder is, and unlock/*, each of which has the repository
// key under one passphrase. Pure.
#pragma once

#include <string>
#include <string_view>

#include "maintenance/backup/repository/repository.h"

namespace gabion::repository {

inline constexpr const char* kFormatFile = "format";
inline constexpr const char* kUnlockFolder = "unlock";

// Names the repository, and tells its key from others.
std::string id_of_key(const SecretKey& key);

std::string format_text(std::string_view id);
// The repository's id. invalid: the format is newer than kFormat. corrupt: it is no format file.
Result<std::string> parse_format(std::string_view text);

// Runs scrypt, as unlock_key() does.
Result<std::string> make_unlock(const SecretKey& key, std::string_view passphrase, std::string_view name, std::uint32_t log2_n,
                                Rng& rng);
// corrupt if the checksum is wrong or scrypt would take more than 1 GiB.
Result<Unlock> parse_unlock(std::string_view file);
// denied for another passphrase.
Result<SecretKey> unlock_key(const Unlock& unlock, std::string_view passphrase, std::string_view name);

}  // namespace gabion::repository
