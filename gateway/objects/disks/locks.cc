#include "gateway/objects/disks/locks.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kFencedAttempts = 16;  // while locks near the command's paths are granted

bool is_folder_lock(const FileLock& lock) { return lock.path.empty() || lock.path.ends_with('/'); }

bool lock_covers(const FileLock& lock, std::string_view path) {
  return lock.deep && is_folder_lock(lock) ? path.starts_with(lock.path) : path == lock.path;
}

Failure locked_failure(const Call& call, const FileLock& lock, std::string_view what) {
  const bool names_holder = !lock.holder.empty() && is_own(call, call.bucket.record) && call.summary().api != "link";
  return {kFileLocked,
          fmt::format("{} has {} open. It can be changed once it is closed.", names_holder ? lock.holder : "Somebody", what)};
}

bool is_subject_to_locks(const metadata::Command& command) {
  return command.has_put_object() || command.has_complete_upload() || command.has_move_node() || command.has_delete_object() ||
         command.has_delete_objects() || command.change_version().has_attributes();
}

// Judges commands, whose keys begin with `root` bytes that the member of a share does not see.
struct LockJudge {
  const Backend& backend;
  const Call& call;
  std::span<const FileLock> locks;
  std::size_t root;

  std::string_view path_of(std::string_view key) const { return key.substr(root); }

  // A folder's lock that is not deep allows changes of its members, but no new member.
  task<Outcome<>> write(std::string_view key) const {
    const std::string_view path = path_of(key);
    CO_CHECK(check_unlocked(call, locks, path));
    for (const FileLock& lock : locks) {
      if (lock.deep || !is_folder_lock(lock) || !path.starts_with(lock.path)) continue;
      const Outcome<> may_add = check_unlocked(call, locks, lock.path);
      if (may_add) continue;
      metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_FIND);
      request.set_path(std::string(path.substr(0, path.find('/', lock.path.size()))));
      const auto member = co_await backend.metadata.tree(call.context, std::move(request));
      if (!member) co_return may_add;
    }
    co_return Outcome<>();
  }

  task<Outcome<>> deletion(const metadata::DeleteObject& removal) const {
    if (removal.purges() || removal.if_noncurrent()) co_return Outcome<>();
    if (removal.has_version_id()) CO_CHECK(co_await write(removal.key()));  // it can bring a deleted file back
    co_return check_removable(call, locks, path_of(removal.key()));
  }

  Outcome<> departure(std::string_view source) const {
    TRY_OK(check_removable(call, locks, source));
    for (const FileLock& lock : locks) {
      const bool is_inside = source.ends_with('/') && lock.path.starts_with(source);
      if (is_inside && !check_unlocked(call, locks, lock.path)) return locked_failure(call, lock, "a file in this folder");
    }
    return {};
  }

  task<Outcome<>> single(const metadata::Command& command) const {
    if (command.has_put_object()) co_return co_await write(command.put_object().key());
    if (command.has_delete_object()) co_return co_await deletion(command.delete_object());
    if (command.has_change_version()) co_return check_unlocked(call, locks, path_of(command.change_version().key()));
    if (command.has_move_node()) {
      const metadata::MoveNode& node = command.move_node();
      if (!node.has_restored_marker()) CO_CHECK(departure(path_of(node.source())));  // or the live file at the source stays
      co_return co_await write(node.key());
    }
    const metadata::CompleteUpload& complete = command.complete_upload();
    const std::string& key = complete.target().empty() ? complete.key() : complete.target();
    co_return co_await write(key);
  }
};

metadata::CommandResult locked_result(const Failure& failure) {
  metadata::CommandResult result;
  result.set_outcome(metadata::LOCKED);
  result.set_detail(failure.message);
  return result;
}

task<Result<metadata::CommandResult>> delete_unlocked(const LockJudge& judge, metadata::Command command) {
  metadata::DeleteObjects all;
  all.Swap(command.mutable_delete_objects());
  metadata::CommandResult merged;
  std::vector<int> sent;
  for (metadata::DeleteObject& removal : *all.mutable_objects()) {
    const Outcome<> allowed = co_await judge.deletion(removal);
    if (!allowed) {
      *merged.add_each() = locked_result(allowed.error());
      continue;
    }
    sent.push_back(merged.each_size());
    merged.add_each();
    *command.mutable_delete_objects()->add_objects() = std::move(removal);
  }
  if (sent.empty()) co_return merged;
  CO_TRY(auto result, co_await judge.backend.metadata.commit(judge.call.context, std::move(command)));
  if (result.outcome() != metadata::APPLIED) co_return result;
  std::size_t next = 0;
  for (metadata::CommandResult& each : *result.mutable_each()) *merged.mutable_each(sent[next++]) = std::move(each);
  co_return merged;
}

task<Result<metadata::CommandResult>> commit_judged(const LockJudge& judge, metadata::Command command) {
  if (!judge.locks.empty()) {
    if (command.has_delete_objects()) co_return co_await delete_unlocked(judge, std::move(command));
    const Outcome<> allowed = co_await judge.single(command);
    if (!allowed) co_return locked_result(allowed.error());
  }
  co_return co_await judge.backend.metadata.commit(judge.call.context, std::move(command));
}

// The generation that the command has missed; 0 if no fence has stopped it. A disk's deletions are stopped together.
std::uint64_t missed_generation(const metadata::CommandResult& result) {
  std::uint64_t missed = result.outcome() == metadata::STALE && result.detail() == "locks" ? result.revision() : 0;
  for (const metadata::CommandResult& each : result.each()) missed = std::max(missed, missed_generation(each));
  return missed;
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

Outcome<> check_removable(const Call& call, std::span<const FileLock> locks, std::string_view path) {
  TRY_OK(check_unlocked(call, locks, path));
  return check_unlocked(call, locks, folder_of(path));
}

task<Result<metadata::CommandResult>> commit_unless_locked(const Backend& backend, const Call& call, metadata::Command command) {
  if (backend.companions.locks == nullptr || !is_subject_to_locks(command)) {
    co_return co_await backend.metadata.commit(call.context, std::move(command));
  }
  const std::size_t root = call.bucket.full_key({}).size();
  metadata::LocksSeen& seen = *command.mutable_locks_seen();
  seen.set_bucket(call.bucket.record.id());
  std::uint64_t missed = 0;
  for (int attempt = 0; attempt < kFencedAttempts; ++attempt) {
    auto list = co_await backend.companions.locks->list(call);
    // Lost locks must not stop the disk. Their holders cannot save meanwhile, and afterwards make conflict copies.
    if (!list && list.error().code == &s3::kInternalError) list = LockList();
    if (!list) co_return Error(Errc::unavailable, "cannot read the locks of the disk");
    // A list that was read after a fence is current for it, even if a recovery has put the locks back to an older generation.
    seen.set_generation(std::max(list->generation, missed));
    const LockJudge judge{backend, call, list->locks, root};
    CO_TRY(auto result, co_await commit_judged(judge, command));
    missed = missed_generation(result);
    if (missed == 0) co_return result;
  }
  co_return locked_result(Failure(kFileLocked, "Somebody keeps opening and closing files here. Please try again."));
}

task<Outcome<std::vector<FileLock>>> Trees::locks(const Call& call) const {
  if (backend_.companions.locks == nullptr) co_return std::vector<FileLock>();
  CO_TRY(LockList found, co_await backend_.companions.locks->list(call));
  std::erase_if(found.locks, [&](const FileLock& lock) {
    const StatedFact prefix(call, "s3:prefix", std::string(folder_of(lock.path)));
    const StatedFact delimiter(call, "s3:delimiter", "/");
    return !is_own(call, call.bucket.record) || !require_of_bucket(backend_, call, "s3:ListBucket");
  });
  co_return std::move(found.locks);
}

task<Outcome<>> Trees::fence_lock(const Call& call, const std::string& path, std::uint64_t generation) const {
  if (backend_.companions.locks == nullptr) co_return Outcome<>();
  metadata::Command command;
  metadata::FenceLock& fence = *command.mutable_fence_lock();
  fence.set_bucket(call.bucket.record.id());
  fence.set_key(path);
  fence.set_generation(generation);
  CO_CHECK(co_await commit(backend_, call, std::move(command)));
  co_return Outcome<>();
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
