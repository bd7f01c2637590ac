#include "gateway/objects/disks/locks.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/objects/rules/catalog.h"
#include "metadata/level.h"

namespace gabion::gateway::objects {
namespace {

bool lock_covers(const FileLock& lock, std::string_view path) {
  const bool is_folder = lock.path.empty() || lock.path.ends_with('/');
  return lock.deep && is_folder ? path.starts_with(lock.path) : path == lock.path;
}

Failure locked_failure(const Call& call, const FileLock& lock, std::string_view what) {
  const bool names_holder = !lock.holder.empty() && is_own(call, call.bucket.record) && call.summary().api != "link";
  return {kFileLocked,
          fmt::format("{} has {} open. It can be changed once it is closed.", names_holder ? lock.holder : "Somebody", what)};
}

task<Outcome<std::vector<FileLock>>> binding_locks(const Backend& backend, const Call& call) {
  if (backend.companions.locks == nullptr || !has_level(backend, metadata::kLevelDiskMoves)) co_return std::vector<FileLock>();
  co_return co_await backend.companions.locks->list(call);
}

// Judges commands, whose keys begin with `root` bytes that the member of a share does not see.
struct LockJudge {
  const Call& call;
  std::span<const FileLock> locks;
  std::size_t root;

  Outcome<> key(std::string_view full) const { return check_unlocked(call, locks, full.substr(root)); }

  Outcome<> deletion(const metadata::DeleteObject& removal) const {
    return removal.purges() || removal.if_noncurrent() ? Outcome<>() : key(removal.key());
  }

  Outcome<> move(const metadata::MoveNode& node) const {
    if (node.has_restored_marker()) return key(node.key());  // the live file at the source stays
    TRY_OK(key(node.source()));
    const std::string_view source = std::string_view(node.source()).substr(root);
    for (const FileLock& lock : locks) {
      const bool is_inside = source.ends_with('/') && lock.path.starts_with(source);
      if (is_inside && !check_unlocked(call, locks, lock.path)) return locked_failure(call, lock, "a file in this folder");
    }
    return key(node.key());
  }

  Outcome<> single(const metadata::Command& command) const {
    if (command.has_put_object()) return key(command.put_object().key());
    if (command.has_delete_object()) return deletion(command.delete_object());
    if (command.has_move_node()) return move(command.move_node());
    const metadata::CompleteUpload& complete = command.complete_upload();
    return key(complete.target().empty() ? complete.key() : complete.target());
  }
};

metadata::CommandResult locked_result(const Failure& failure) {
  metadata::CommandResult result;
  result.set_outcome(metadata::LOCKED);
  result.set_detail(failure.message);
  return result;
}

task<Result<metadata::CommandResult>> delete_unlocked(const Backend& backend, const LockJudge& judge, metadata::Command command) {
  metadata::DeleteObjects all;
  all.Swap(command.mutable_delete_objects());
  metadata::CommandResult merged;
  std::vector<int> sent;
  for (metadata::DeleteObject& removal : *all.mutable_objects()) {
    if (const auto allowed = judge.deletion(removal); !allowed) {
      *merged.add_each() = locked_result(allowed.error());
      continue;
    }
    sent.push_back(merged.each_size());
    merged.add_each();
    *command.mutable_delete_objects()->add_objects() = std::move(removal);
  }
  if (sent.empty()) co_return merged;
  CO_TRY(auto result, co_await backend.metadata.commit(judge.call.context, std::move(command)));
  if (result.outcome() != metadata::APPLIED) co_return result;
  std::size_t next = 0;
  for (metadata::CommandResult& each : *result.mutable_each()) *merged.mutable_each(sent[next++]) = std::move(each);
  co_return merged;
}

}  // namespace

Outcome<> check_unlocked(const Call& call, std::span<const FileLock> locks, std::string_view path) {
  const FileLock* obstacle = nullptr;
  for (const FileLock& lock : locks) {
    if (!lock_covers(lock, path)) continue;
    if (call.identity && lock.creator == call.identity->id && std::ranges::count(call.lock_tokens, lock.token) != 0) return {};
    obstacle = &lock;
  }
  if (obstacle == nullptr) return {};
  return locked_failure(call, *obstacle, obstacle->path == path && !path.ends_with('/') ? "this file" : "the folder");
}

task<Result<metadata::CommandResult>> commit_unless_locked(const Backend& backend, const Call& call, metadata::Command command) {
  const std::size_t root = call.bucket.full_key({}).size();
  if (command.has_put_object() || command.has_complete_upload() || command.has_move_node() || command.has_delete_object() ||
      command.has_delete_objects()) {
    // Unreadable locks must not stop the disk. Their holders cannot save meanwhile, and afterwards make conflict copies.
    const auto locks = co_await binding_locks(backend, call);
    if (locks && !locks->empty()) {
      const LockJudge judge{call, *locks, root};
      if (command.has_delete_objects()) co_return co_await delete_unlocked(backend, judge, std::move(command));
      if (const auto allowed = judge.single(command); !allowed) co_return locked_result(allowed.error());
    }
  }
  co_return co_await backend.metadata.commit(call.context, std::move(command));
}

task<Outcome<std::vector<FileLock>>> Trees::locks(const Call& call) const {
  CO_TRY(std::vector<FileLock> found, co_await binding_locks(backend_, call));
  std::erase_if(found, [&](const FileLock& lock) {
    const StatedFact prefix(call, "s3:prefix", std::string(folder_of(lock.path)));
    const StatedFact delimiter(call, "s3:delimiter", "/");
    return !is_own(call, call.bucket.record) || !require_of_bucket(backend_, call, "s3:ListBucket");
  });
  co_return found;
}

task<Outcome<>> Trees::unlock(const Call& call, const std::string& path) const {
  CO_TRY(const std::vector<FileLock> found, co_await locks(call));
  for (const FileLock& lock : found) {
    if (lock.path != path) continue;
    if (lock.creator != call.identity->id && (lock.creator.empty() || Disks(backend_).role(call) != ROLE_MANAGER)) {
      co_return Failure(s3::kAccessDenied, "Only the creator of a lock and the managers of the disk can remove it.");
    }
    CO_CHECK(co_await backend_.companions.locks->release(call, lock.token));
  }
  co_return Outcome<>();
}

}  // namespace gabion::gateway::objects
