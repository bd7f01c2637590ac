#include "server/keys/key_file.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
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
      one, [names = names_of(other)](const SecretKey& key) { return names.find(fingerprint(key)) != std::string::npos; });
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
  return Error(replaced.error().code, replaced.error().message + ". Its folder must be writable (systemd: ReadWritePaths=)");
}

}  // namespace

// A replaced key must not remain in the note, whatever has happened to the file.
Result<void> MasterKeyFile::update_note(const std::vector<SecretKey>& keys) const {
  std::error_code ignored;
  const std::string note = note_beside(std::filesystem::weakly_canonical(path_, ignored), own_byte_);
  const auto noted = read_keys(note);
  return noted && share_a_key(*noted, keys) && text_of(*noted) != text_of(keys) ? write_keys(note, keys) : Result<void>();
}

bool MasterKeyFile::is_locked_by_another_cluster() const {
  const OpenFile file = open();
  for (struct flock range : {lock_of_range(F_WRLCK, 0, own_byte_), lock_of_range(F_WRLCK, own_byte_ + 1, 0)}) {
    if (file && ::fcntl(::fileno(file.get()), F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK) return true;
  }
  return false;
}

std::filesystem::path MasterKeyFile::note_of_another_cluster(const std::filesystem::path& file) const {
  std::error_code failed;
  for (std::filesystem::directory_iterator it(file.parent_path(), failed), end; !failed && it != end; it.increment(failed)) {
    const std::string path = it->path();
    if (path.starts_with(file.string() + kNoteInfix) && !path.starts_with(note_beside(file, own_byte_))) return path;
  }
  return {};
}

Result<void> MasterKeyFile::keep(const std::vector<SecretKey>& keys) const {
  const auto known = read_keys(path_);
  if (known && text_of(*known) == text_of(keys)) return update_note(keys);
  if (known ? !share_a_key(*known, keys) : known.error().code == Errc::not_found) {
    TRY_OK(update_note(keys));
    return Error(Errc::denied, path_ + " no longer has this cluster's master key: restore it, or rotate the key with --key-file");
  }
  const auto refuse = [this](const std::string& why) { return Error(Errc::invalid, path_ + " cannot be replaced: " + why); };
  if (!known) return refuse(known.error().message + ". Restore the file, or move it away");
  if (own_byte_ == 0) return Error(Errc::unavailable, "the node is starting");
  if (is_locked_by_another_cluster()) return refuse("another cluster uses it too. Give each its own copy, and restart them");
  std::error_code unresolved;
  const std::filesystem::path path = std::filesystem::canonical(path_, unresolved);  // a link stays one
  if (unresolved) return refuse(unresolved.message());
  if (const auto note = note_of_another_cluster(path); !note.empty()) {
    return refuse("another cluster has used it. Once that one has its own copy, or is gone, move away " + note.string());
  }
  if (is_mount_point(path)) return refuse("mount its folder instead");
  TRY_OK(write_keys(note_beside(path, own_byte_), keys));
  return write_keys(path, keys);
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
  const auto known = read_keys(path_);
  const bool lacks = !known || !share_a_key(*known, {key});
  if (lacks_key_.exchange(lacks) || !lacks) return;
  LOG(error, "serve", "the master key is no longer in its file: do not restart this node", field("file", path_),
      field("error", known ? "it has another key" : known.error().message));
}

}  // namespace gabion::serve
