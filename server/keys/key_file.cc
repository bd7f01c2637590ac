#include "server/keys/key_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "common/disk/mounts.h"
#include "common/log.h"
#include "common/text_file.h"
#include "common/typed.h"

namespace gabion::serve {
namespace {

constexpr const char* kNoteInfix = ".cluster-";

bool share_a_key(const std::vector<SecretKey>& one, const std::vector<SecretKey>& other) {
  return std::ranges::any_of(
      one, [names = serve::names_of(other)](const SecretKey& key) { return names.find(fingerprint(key)) != std::string::npos; });
}

std::string note_beside(const std::filesystem::path& file, std::int64_t number) {
  return fmt::format("{}{}{:015x}", file.string(), kNoteInfix, number - 1);
}

// A length of 0 reaches to the last offset.
struct flock lock_of_range(short type, std::int64_t start, std::int64_t length) {
  return {.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length, .l_pid = 0};
}

Result<std::vector<SecretKey>> read_keys(const std::string& path) {
  TRY(const std::string text, read_text_file(path, 4 * KiB));
  return parse_master_keys(strip(text));
}

Result<void> write_keys(const std::filesystem::path& path, const std::vector<SecretKey>& keys) {
  TRY(const auto folder, PosixDisk::open_root(path.parent_path().string()));
  const auto replaced = replace_file(*folder, path.filename().string(), text_of(keys) + "\n");
  if (replaced) return {};
  return replaced.error().followed_by(". Its folder must be writable (systemd: ReadWritePaths=)");
}

std::vector<std::string> paths_that_begin_with(const std::filesystem::path& start) {
  std::vector<std::string> out;
  std::error_code failed;
  for (std::filesystem::directory_iterator it(start.parent_path(), failed), end; !failed && it != end; it.increment(failed)) {
    if (it->path().string().starts_with(start.string())) out.push_back(it->path());
  }
  return out;
}

bool cannot_be_replaced(const std::string& path) {
  std::error_code unresolved;
  const std::filesystem::path file = std::filesystem::canonical(path, unresolved);
  return !unresolved && (is_mount_point(file) || ::access(file.parent_path().c_str(), W_OK) != 0);
}

}  // namespace

MasterKeyFile::MasterKeyFile(std::string path) : path_(std::move(path)), is_read_only_(cannot_be_replaced(path_)) {}

bool MasterKeyFile::is_locked_by_another_cluster() const {
  const OpenFile file = open();
  for (struct flock range : {lock_of_range(F_WRLCK, 0, own_byte_), lock_of_range(F_WRLCK, own_byte_ + 1, 0)}) {
    if (file && ::fcntl(::fileno(file.get()), F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK) return true;
  }
  return false;
}

Result<void> MasterKeyFile::keep(const std::vector<SecretKey>& keys) {
  const auto known = read_keys(path_);
  if (known && text_of(*known) == text_of(keys)) return {};
  if (is_read_only_) {
    if (known && share_a_key(*known, keys)) TRY_OK(check_unshared());  // the operator is about to replace it
    was_denied_ = true;
    return Error(Errc::denied,
                 path_ + " is read-only: supply the new key with --key-file, and put it into the source of that file");
  }
  if (known && share_a_key(*known, keys)) {
    auto replaced = replace(keys);
    if (replaced || !lacks_key_) return replaced;
  }
  was_denied_ = true;
  return Error(Errc::denied, path_ + " no longer has this cluster's master key: restore it, or rotate the key with --key-file");
}

Result<void> MasterKeyFile::check_unshared() const {
  const auto refuse = [this](const std::string& why) { return Error(Errc::invalid, path_ + " cannot be replaced: " + why); };
  if (own_byte_ == 0) return Error(Errc::unavailable, "the node is starting");
  if (is_locked_by_another_cluster()) return refuse("another cluster uses it too. Give each its own copy, and restart them");
  std::error_code unresolved;
  const std::string path = std::filesystem::canonical(path_, unresolved);  // a link stays one
  if (unresolved) return refuse(unresolved.message());
  const std::string own = note_beside(path, own_byte_);
  for (const std::string& note : paths_that_begin_with(path + kNoteInfix)) {
    if (note == own || note.size() != own.size()) continue;
    return refuse("another cluster has used it. Once that one has its own copy, or is gone, delete " + note);
  }
  return {};
}

Result<void> MasterKeyFile::replace(const std::vector<SecretKey>& keys) const {
  TRY_OK(check_unshared());
  std::error_code ignored;
  const std::string path = std::filesystem::weakly_canonical(path_, ignored), own = note_beside(path, own_byte_);
  for (const SecretKey& key : keys) TRY_OK(write_keys(own + "." + fingerprint(key), {key}));
  return write_keys(path, keys);
}

Result<void> MasterKeyFile::erase_copies_except(const SecretKey& key) const {
  if (own_byte_ == 0) return Error(Errc::unavailable, "the node is starting");
  std::error_code ignored;
  const std::string start = note_beside(std::filesystem::weakly_canonical(path_, ignored), own_byte_) + ".";
  for (const std::filesystem::path copy : paths_that_begin_with(start)) {
    if (copy == start + fingerprint(key)) continue;
    TRY(const auto folder, PosixDisk::open_root(copy.parent_path()));
    TRY_OK(folder->remove(copy.filename()));
    TRY_OK(folder->sync_dir(""));
  }
  return {};
}

void MasterKeyFile::watch(const ClusterId& cluster, const SecretKey& key) {
  constexpr std::size_t kOffsetDigits = 15;
  own_byte_ = 1 + std::stoll(cluster.to_hex().substr(0, kOffsetDigits), nullptr, 16);
  if (std::error_code unresolved; !locked_) {
    const std::filesystem::path path = std::filesystem::canonical(path_, unresolved);
    if (!unresolved) std::ofstream(note_beside(path, own_byte_), std::ios::app).close();
  }
  // The path may name a new file by now.
  struct flock own = lock_of_range(F_RDLCK, own_byte_, 1);
  if (OpenFile file = open(); file && ::fcntl(::fileno(file.get()), F_OFD_SETLK, &own) == 0) locked_ = std::move(file);
  auto known = read_keys(path_);
  if (std::error_code ignored; is_mount_point(path_) && std::filesystem::hard_link_count(path_, ignored) == 0) {
    known = Error(Errc::not_found, "the host has deleted or replaced the mounted file; it can still be read in the container");
  }
  const bool lacks = !known || !share_a_key(*known, {key});
  if (lacks_key_.exchange(lacks) || !lacks) return;
  LOG(error, "serve", "the master key is no longer in its file: do not restart this node", field("file", path_),
      field("error", known ? "it has another key" : known.error().message));
}

}  // namespace gabion::serve
