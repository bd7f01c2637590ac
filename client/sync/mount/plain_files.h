// What the removal and the conversion of an on-demand folder share. For one thread.
#pragma once

#include <filesystem>

#include "client/sync/mount/volume.h"

namespace gabion::sync::mount {

// It evicts nothing, and fetches on the caller's thread.
Result<std::unique_ptr<Volume>> open_unmounted(const std::string& directory, Fetcher& fetcher, const Clock& clock, Rng& rng);
// Makes the file local and verifies it: in a plain folder, damage would count as an edit.
Result<> make_whole(Volume& volume, Volume::Lock& lock, const Row& row, const Waiter& waiter);
Result<> copy_bytes(const std::filesystem::path& from, const FileHandle& target, std::uint64_t size);
// The times and the permissions.
void copy_attributes(const Row& row, const std::filesystem::path& to);

}  // namespace gabion::sync::mount
