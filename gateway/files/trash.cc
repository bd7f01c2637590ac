#include "gateway/files/trash.h"

#include <set>

#include "gateway/files/buried.h"
#include "gateway/files/steps.h"
#include "gateway/objects/versions.h"
#include "metadata/erased_deletion.h"

namespace gabion::gateway::files {
namespace {

// Erases the versions of deleted keys as a listing yields them. Those of a key go oldest first, so that an interrupted erasure
// never leaves an earlier content to be restored.
struct Purge {
  const Layer& layer;
  const Call& call;
  std::vector<objects::Removal> due = {};
  std::vector<objects::Removal> of_key = {};    // that is being listed, newest first
  std::optional<objects::Removal> marker = {};  // the current one of that key
  std::set<std::string> spared = {};            // none is below another

  // What another deletion has removed from the folder is another item of the trash.
  task<Outcome<>> spare_other_items(const Entry& folder) {
    const auto visit = [&](const std::vector<Entry>& page) -> task<Outcome<>> {
      for (const Entry& entry : page) {
        if (metadata::erased_deletion(deletion_of(entry)) != metadata::erased_deletion(deletion_of(folder))) {
          spared.insert(entry.path());
        } else if (entry.state().is_folder()) {
          CO_CHECK(co_await spare_other_items(entry));
        }
      }
      co_return Outcome<>();
    };
    co_return co_await for_each_page(layer, call, folder, true, visit);
  }

  bool is_spared(const std::string& key) const {
    const auto after = spared.upper_bound(key);
    if (after == spared.begin()) return false;
    const std::string& nearest = *std::prev(after);
    return nearest == key || (nearest.ends_with('/') && key.starts_with(nearest));
  }

  void add(const metadata::ListedVersion& version) {
    if (is_spared(version.key)) return;
    if (version.current ? !version.delete_marker : !marker || marker->object.key != version.key) return;
    objects::Removal& removal = version.current ? marker.emplace() : of_key.emplace_back();
    removal.object = objects::ObjectRef(version.key, objects::version_text(call.version_ids, version.version_id));
    removal.purges = true;
  }

  void add_buried(const std::string& key, const std::string& version) {
    objects::Removal& removal = of_key.emplace_back();
    removal.object = objects::ObjectRef(key, objects::version_text(call.version_ids, version));
    removal.if_noncurrent = true;
  }

  void end_key() {
    due.insert(due.end(), of_key.rbegin(), of_key.rend());
    of_key.clear();
    if (marker) due.push_back(*std::exchange(marker, std::nullopt));
  }

  task<Outcome<std::uint64_t>> erase_due() {
    constexpr std::ptrdiff_t kBatchMax = 1000;
    std::uint64_t erased = 0;
    for (auto next = due.begin(); next != due.end();) {
      const auto first = std::exchange(next, next + std::min(kBatchMax, due.end() - next));
      std::vector<objects::Removal> batch(first, next);
      CO_TRY(const std::uint64_t count, co_await erase_versions(layer, call, std::move(batch)));
      erased += count;
    }
    due.clear();
    co_return erased;
  }
};

// The erasure goes by path, so it misses what a restore or a new folder of the same name has taken away from there.
task<Outcome<>> check_undisturbed(const Layer& layer, const Call& call, const Entry& folder) {
  const auto by_id = objects::NodeRef::by_id(folder.state().node()), by_path = objects::NodeRef::by_path(folder.path());
  const auto same = co_await layer.trees.find(call, by_id);
  const auto namesake = co_await layer.trees.find(call, by_path);
  const bool is_restored = same && same->version().entry().folder() == folder.version().entry().folder();
  if (!is_restored && !(namesake && namesake->state().is_folder())) co_return Outcome<>();
  co_return Failure(objects::kNodeMoved,
                    "The folder was restored or its name was reused while it was being erased, so some of it may remain.");
}

}  // namespace

task<Outcome<std::uint64_t>> erase_versions(const Layer& layer, const Call& call, std::vector<objects::Removal> batch) {
  std::uint64_t erased = 0;
  if (batch.empty()) co_return erased;
  const objects::RemoveOptions options;
  const auto work = [&](const Call& step) { return layer.objects.remove(step, batch, options); };
  CO_TRY(const auto each, co_await run_step(layer, call, disk_of(call), objects::Step("DeleteObjects", "DELETE", {}), work));
  for (std::size_t i = 0; i < each.size(); ++i) {
    if (!each[i] && each[i].error().code != &objects::kChangedMeanwhile) co_return about(batch[i].object.key, each[i].error());
    if (each[i] && *each[i] && !(*each[i])->delete_marker()) ++erased;
  }
  co_return erased;
}

const std::string& deletion_of(const Entry& entry) {
  return (entry.has_marker() ? entry.marker() : entry.version()).entry().deletion();
}

task<Outcome<std::uint64_t>> purge(const Layer& layer, const Call& call, const std::string& path, std::string node) {
  if (!layer.objects.allows(call, "s3:DeleteObjectVersion", path.empty() ? "x" : path)) {
    co_return Failure(s3::kAccessDenied, "Only a manager of the disk can erase what is in its trash.");
  }
  const auto ref = objects::NodeRef::by_path(path);
  const objects::PageQuery first({}, 1);
  CO_TRY(const objects::EntryPage top, co_await layer.trees.children_with_deleted(call, ref, first));
  CO_TRY(const auto files, co_await find_buried(layer, call, path));
  std::set<std::string> chosen;  // the versions of buried files at the path
  for (const BuriedFile& file : files) {
    if (node.empty() || node == file.entry.state().node()) chosen.insert(file.versions.begin(), file.versions.end());
  }
  const bool takes_top = path.empty() || (top.subject.state().deleted() && (node.empty() || node == top.subject.state().node()));
  if (!takes_top && chosen.empty()) co_return Failure(s3::kNoSuchKey, "The trash has no such item.");
  BuriedVersions buried(layer, call);
  const bool is_folder = top.subject.state().is_folder();
  Purge purging{layer, call};
  if (is_folder && !path.empty()) CO_CHECK(co_await purging.spare_other_items(top.subject));
  std::uint64_t erased = 0;
  const auto erase = [&](const metadata::VersionPage& page) -> task<Outcome<>> {
    for (const metadata::ListedVersion& version : page.versions) {
      if (version.current) purging.end_key();
      CO_TRY(const bool is_buried, co_await buried.contains(version));
      if (is_buried && (path.empty() || chosen.contains(version.version_id))) purging.add_buried(version.key, version.version_id);
      if (!is_buried && takes_top) purging.add(version);
    }
    if (!page.truncated) purging.end_key();
    CO_TRY(const std::uint64_t count, co_await purging.erase_due());
    erased += count;
    co_return Outcome<>();
  };
  CO_CHECK(co_await for_each_version_page(layer, call, top.subject, erase));
  if (is_folder && !path.empty()) CO_CHECK(co_await check_undisturbed(layer, call, top.subject));
  co_return erased;
}

}  // namespace gabion::gateway::files
