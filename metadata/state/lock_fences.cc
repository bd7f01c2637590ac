#include "metadata/state/lock_fences.h"

#include <algorithm>

#include "common/crypto/crc.h"

namespace gabion::metadata::apply {
namespace {

constexpr int kLockFencesKept = 32;
constexpr int kFencedNamesMax = 16;

// The digest of a folder is a prefix of those below it. Names are not stored, because a fence outlives the erasure of its file.
std::string fenced_path_digest(std::string_view path) {
  std::string digest;
  for (int names = 0; names < kFencedNamesMax && !path.empty(); ++names) {
    const std::string_view name = path.substr(0, path.find('/'));
    append_be32(digest, crc32c(0, as_bytes(name)));
    path.remove_prefix(std::min(path.size(), name.size() + 1));
  }
  return digest;
}

bool meets_unseen_fence(const LockFences& fences, const Command& command) {
  const auto meets = [&](const std::string& path) {
    const std::string digest = fenced_path_digest(path);
    return std::ranges::any_of(fences.recent(), [&](const LockFences::Fence& fence) {
      return fence.generation() > command.locks_seen().generation() &&
             (digest.starts_with(fence.path_digest()) || fence.path_digest().starts_with(digest));
    });
  };
  switch (command.op_case()) {
    case Command::kPutObject: return meets(command.put_object().key());
    case Command::kChangeVersion: return meets(command.change_version().key());
    case Command::kMoveNode: return meets(command.move_node().source()) || meets(command.move_node().key());
    case Command::kDeleteObject: return meets(command.delete_object().key());
    case Command::kDeleteObjects: return std::ranges::any_of(command.delete_objects().objects(), meets, &DeleteObject::key);
    case Command::kCompleteUpload: {
      const CompleteUpload& complete = command.complete_upload();
      return meets(complete.target().empty() ? complete.key() : complete.target());
    }
    default: return true;
  }
}

}  // namespace

Result<CommandResult> fence_lock(Transaction& tx, const FenceLock& command) {
  TRY(const bool is_there, takes_bucket(tx, command.bucket()));
  if (!is_there) return refuse(NO_SUCH_BUCKET);
  LockFences fences;
  TRY_OK(tx.read(Table::other, keys::lock_fences(command.bucket()), fences));
  if (fences.recent_size() >= kLockFencesKept) {
    fences.set_forgotten(std::max(fences.forgotten(), fences.recent(0).generation()));
    fences.mutable_recent()->DeleteSubrange(0, 1);
  }
  LockFences::Fence& fence = *fences.add_recent();
  fence.set_generation(command.generation());
  fence.set_path_digest(fenced_path_digest(command.key()));
  tx.write(Table::other, keys::lock_fences(command.bucket()), fences);
  return CommandResult();
}

Result<std::optional<CommandResult>> check_lock_fences(Transaction& tx, const Command& command) {
  LockFences fences;
  TRY_OK(tx.read(Table::other, keys::lock_fences(command.locks_seen().bucket()), fences));
  std::uint64_t newest = fences.forgotten();
  for (const LockFences::Fence& fence : fences.recent()) newest = std::max(newest, fence.generation());
  const std::uint64_t seen = command.locks_seen().generation();
  if (seen >= newest || (seen >= fences.forgotten() && !meets_unseen_fence(fences, command))) {
    return std::optional<CommandResult>();
  }
  CommandResult refusal = refuse(STALE, "locks");
  refusal.set_revision(newest);
  return std::optional(std::move(refusal));
}

}  // namespace gabion::metadata::apply
