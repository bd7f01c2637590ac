// A deletion covers what its author saw, where they saw it. The deletions of the disk API and of WebDAV all pass through here.
#include "common/crypto/digest.h"
#include "gateway/files/files.h"
#include "gateway/files/steps.h"
#include "gateway/files/tree_workers.h"

namespace gabion::gateway::files {
namespace {

struct Deletion {
  const Layer& layer;
  const Call& call;
  std::string id;
  std::optional<std::uint64_t> seen;
  mutable TreeWorkers workers{call};

  // The rule: the entry was not written, moved or restored since, and no folder above it was moved.
  bool covers(const Entry& entry) const {
    return !seen || std::max({entry.state().revision(), entry.version().entry().returned(), entry.placement()}) <= *seen;
  }

  // The metadata refuses it unless the path, the node and the revision are still those that covers() has judged.
  objects::Removal removal_of(const Entry& entry) const {
    objects::Removal removal;
    removal.object.key = entry.path();
    removal.conditions.emplace().set_if_node(entry.state().node());
    if (seen) removal.conditions->set_if_sequence(entry.state().revision());
    removal.deletion = id;
    return removal;
  }

  static bool is_outdated(const Failure& failure) {
    return failure.code == &objects::kNodeMoved || failure.code == &objects::kStaleRevision ||
           failure.code == &objects::kFolderNotEmpty;
  }

  task<Outcome<>> remove_page(const std::vector<Entry>& entries) const {
    std::vector<objects::Removal> removals;
    std::vector<const Entry*> folders;
    for (const Entry& entry : entries) {
      if (!covers(entry)) continue;
      if (entry.version().entry().live() != 0) folders.push_back(&entry);
      removals.push_back(removal_of(entry));
    }
    const auto empty_folder = [&](std::size_t i) -> task<Outcome<>> {
      const Outcome<> emptied = co_await remove_children(*folders[i]);
      co_return emptied || is_outdated(emptied.error()) ? Outcome<>() : emptied;
    };
    CO_CHECK(co_await workers.run(folders.size(), empty_folder));
    if (removals.empty()) co_return Outcome<>();
    const objects::RemoveOptions options;
    const auto work = [&](const Call& step) { return layer.objects.remove(step, removals, options); };
    CO_TRY(const auto each, co_await run_step(layer, call, disk_of(call), objects::Step("DeleteObjects", "DELETE", {}), work));
    for (std::size_t i = 0; i < each.size(); ++i) {
      if (!each[i] && !is_outdated(each[i].error())) co_return about(removals[i].object.key, each[i].error());
    }
    co_return Outcome<>();
  }

  task<Outcome<>> remove_children(const Entry& folder) const {
    return for_each_page(layer, call, folder, false, [this](const std::vector<Entry>& page) { return remove_page(page); });
  }
};

// During a save by rename, the document and its successor have names that are not locked.
task<Outcome<>> check_nothing_is_open(const Layer& layer, const Call& call, const Entry& folder) {
  const auto locks = co_await layer.trees.locks(call);
  if (!locks) co_return Outcome<>();  // unreadable locks must not stop the disk
  for (const objects::FileLock& lock : *locks) {
    if (!lock.path.starts_with(folder.path())) continue;
    const Outcome<> unlocked = objects::check_unlocked(call, *locks, lock.path);
    if (!unlocked) co_return about(lock.path, unlocked.error());
  }
  co_return objects::check_removable(call, *locks, folder.path());
}

}  // namespace

task<Outcome<>> remove(const Layer& layer, const Call& call, const Entry& entry, const DeleteOptions& options) {
  if (entry.path().empty()) co_return Failure(s3::kInvalidRequest, "The root of a disk cannot be deleted.");
  // The same for a repeated request, so that what both delete is one item of the trash.
  const std::string own = sha256(as_bytes(objects::revision_text(call.version_ids, entry.state().revision())));
  Deletion deletion{layer, call, options.deletion.empty() ? own.substr(0, objects::kNodeIdBytes) : options.deletion,
                    options.seen};
  const bool descends = options.recursive && entry.version().entry().live() != 0;
  if (descends && !deletion.seen) {
    CO_TRY(deletion.seen, co_await layer.trees.sequence_at(call, std::nullopt));
  }
  if (!deletion.covers(entry)) co_return Failure(objects::kStaleRevision, "It was changed or moved meanwhile, and stays.");
  objects::Removal removal = deletion.removal_of(entry);
  if (options.if_revision) removal.conditions->set_if_sequence(*options.if_revision);
  if (descends) {
    CO_CHECK(co_await layer.objects.authorize(call, "s3:DeleteObject", removal.object));
    if (options.if_revision && *options.if_revision != entry.state().revision()) co_return Failure(objects::kStaleRevision);
    CO_CHECK(co_await check_nothing_is_open(layer, call, entry));
    CO_CHECK(co_await deletion.remove_children(entry));
  }
  const objects::RemoveOptions plain;
  const auto removed = co_await layer.objects.remove(call, removal, plain);
  if (removed) co_return Outcome<>();
  if (!descends || removed.error().code != &objects::kFolderNotEmpty) co_return removed.error();
  co_return Failure(objects::kFolderNotEmpty,
                    "What was added or changed in the folder meanwhile stays. The rest is in the trash.");
}

}  // namespace gabion::gateway::files
