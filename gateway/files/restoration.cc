// Every restore from the trash passes through here. It acts only on the item that was meant, and succeeds only if all of it is
// back.
#include <fmt/format.h>

#include <set>

#include "gateway/files/buried.h"
#include "gateway/files/steps.h"
#include "gateway/files/trash.h"
#include "gateway/files/tree_workers.h"
#include "gateway/objects/aside_names.h"
#include "metadata/erased_deletion.h"

namespace gabion::gateway::files {
namespace {

// Restores what one deletion has removed from a folder. It goes on after an item that cannot be restored.
struct Restoration {
  const Layer& layer;
  const Call& call;
  std::string deletion;
  std::uint64_t found = 0, left = 0;
  bool has_erased = false;
  Outcome<> first_failure = {};
  TreeWorkers workers{call};

  template <class T>
  void count(const Entry& entry, const Outcome<T>& outcome) {
    ++found;
    if (!outcome && left++ == 0 && !has_erased) first_failure = about(entry.path(), outcome.error());
  }

  // It replaces an earlier failure, after which the caller might try again and find nothing amiss.
  void count_erased(const Entry& entry, const char* message) {
    ++found;
    has_erased = true;
    first_failure = about(entry.path(), Failure(s3::kNoSuchKey, message));
  }

  Outcome<> result() const {
    if (left <= 1 || has_erased) return first_failure;
    Failure failure = first_failure.error();
    failure.message += fmt::format(" In all, {} items stay in the trash.", left);
    return failure;
  }

  bool covers(const Entry& entry) const { return entry.state().deleted() && deletion_of(entry) == deletion; }

  task<Outcome<>> folder(const Entry& entry) {
    if (entry.state().deleted() && !deletion.empty() && deletion_of(entry) == metadata::erased_deletion(deletion)) {
      count_erased(entry, "The folder was erased. The trash lists anything that is left of it.");
      co_return Outcome<>();
    }
    if (covers(entry)) {
      const auto revived = co_await revive(entry);
      count(entry, revived);
      if (!revived) co_return Outcome<>();
    }
    auto restored = co_await contents(entry);
    if (covers(entry)) co_await check_nothing_vanished(entry);
    co_return restored;
  }

  task<Outcome<>> contents(const Entry& entry) {
    std::vector<Entry> buried;
    const auto visit = [&](const std::vector<Entry>& page) { return children(page, buried); };
    CO_CHECK(co_await for_each_page(layer, call, entry, true, visit));
    // Last, so that none takes the name of a file that is still to come.
    for (const Entry& file : buried) {
      const auto work = [&](const Call& step) { return restore_buried(layer, step, file); };
      const auto restored =
          co_await run_step(layer, call, disk_of(call), objects::Step("RestoreFiles", "PUT", {}, file.path()), work);
      count(file, restored);
    }
    co_return Outcome<>();
  }

  // A listing does not show what was erased just before it.
  task<void> check_nothing_vanished(const Entry& before) {
    const auto ref = objects::NodeRef::by_path(before.path());
    const auto after = co_await layer.trees.find(call, ref);
    if (!after) co_return count(before, after);
    if (after->version().entry().stored() >= before.version().entry().stored()) co_return;
    count_erased(before, "Some of its contents were erased or moved during the restore.");
  }

  task<Outcome<metadata::Version>> revive(const Entry& entry) const {
    objects::WriteOptions options;
    options.attributes.mutable_entry()->set_node(entry.state().node());
    options.attributes.mutable_entry()->set_deletion(deletion);
    const auto work = [&](const Call& step) -> task<Outcome<metadata::Version>> {
      auto made = co_await put_folder(layer, step, entry.path(), options);
      if (made || made.error().code != &objects::kNodeIdTaken) co_return made;
      options.attributes.mutable_entry()->clear_node();
      co_return co_await put_folder(layer, step, entry.path(), options);
    };
    co_return co_await run_step(layer, call, disk_of(call), objects::Step("RestoreFolder", "PUT", {}, entry.path()), work);
  }

  // What was written or deleted since can hide items of this deletion. The deletions of S3 and Swift have no id that would tell
  // them from earlier ones, so only live entries are searched for those.
  task<Outcome<>> children(const std::vector<Entry>& entries, std::vector<Entry>& buried) {
    std::vector<Entry> deleted;
    std::vector<const Entry*> others;
    for (const Entry& entry : entries) {
      if (covers(entry) && !entry.state().is_folder()) {
        deleted.push_back(entry);
      } else if (covers(entry) || !entry.state().deleted() || !deletion.empty()) {
        others.push_back(&entry);
      }
    }
    const auto search = [&](std::size_t i) {
      return others[i]->state().is_folder() ? folder(*others[i]) : add_buried(*others[i], buried);
    };
    CO_CHECK(co_await workers.run(others.size(), search));
    co_return co_await undelete(deleted, std::string());
  }

  task<Outcome<>> add_buried(const Entry& above, std::vector<Entry>& buried) const {
    CO_TRY(const auto files, co_await find_buried(layer, call, above.path()));
    const auto own = std::ranges::find_if(files, [this](const BuriedFile& file) { return deletion_of(file.entry) == deletion; });
    if (own != files.end()) buried.push_back(own->entry);
    co_return Outcome<>();
  }

  task<Outcome<>> undelete(const std::vector<Entry>& files, std::string token) {
    if (files.empty()) co_return Outcome<>();
    const auto work = [&](Call& step) {
      step.token = token;
      return layer.trees.undelete(step, files);
    };
    CO_TRY(const auto each, co_await run_step(layer, call, disk_of(call), objects::Step("RestoreFiles", "PUT", {}), work));
    for (std::size_t i = 0; i < each.size(); ++i) count(files[i], each[i]);
    co_return Outcome<>();
  }
};

// The present path of what was at `path`, if that is the item, in it or above it, and only the server has renamed folders since.
std::optional<std::string> path_through(const Entry& item, const std::string& path) {
  for (std::string_view at = item.path();; at = objects::folder_of(at)) {
    // A file's own label was there when it was deleted.
    const std::string_view folder = at.substr(0, at.rfind('/') + 1);
    auto former = objects::former_path(folder);
    if (former) former->path.append(at.substr(folder.size()));
    if (!former || former->is_prefix) return std::nullopt;
    if (former->path == path || former->path == path + "/") return std::string(at);
    if (at == item.path() && at.ends_with('/') && path.starts_with(former->path))
      return item.path() + path.substr(former->path.size());
  }
}

// The item that a request means.
struct WantedItem {
  using Restored = std::optional<Entry>;  // absent: the item is not at that path, and nothing was changed

  const Layer& layer;
  const Call& call;
  std::optional<std::string> deletion;
  std::string node;

  bool is_identified() const { return deletion || !node.empty(); }
  bool fits_node(const Entry& entry) const { return node.empty() || node == entry.state().node(); }
  bool fits_deletion(const Entry& entry) const { return !deletion || *deletion == deletion_of(entry); }
  bool fits(const Entry& entry) const { return fits_node(entry) && fits_deletion(entry); }

  task<Outcome<Restored>> restore_at(const std::string& path) const {
    const auto ref = objects::NodeRef::by_path(path);
    const objects::PageQuery first({}, 1);
    const auto page = co_await layer.trees.children_with_deleted(call, ref, first);
    if (!page && page.error().code != &s3::kNoSuchKey) co_return page.error();
    if (!page || page->subject.path().empty()) co_return Restored();
    auto restoring = page->subject.state().is_folder() ? restore_folder(page->subject) : restore_file(page->subject);
    co_return co_await std::move(restoring);
  }

  task<Outcome<Restored>> restore_file(const Entry& top) const {
    if (top.has_marker() && fits(top)) {
      Restoration restoration{layer, call, deletion_of(top)};
      const std::vector<Entry> one(1, top);
      CO_CHECK(co_await restoration.undelete(one, call.token));
      CO_CHECK(restoration.result());
      co_return co_await read_back(top);
    }
    if (!is_identified()) {
      if (top.state().deleted()) co_return Restored();
      co_return Failure(objects::kNameTaken,
                        "A file exists at this path. Look for earlier ones in the trash and in its history.");
    }
    CO_TRY(const auto buried, co_await find_buried(layer, call, top.path()));
    const auto meant = std::ranges::find_if(buried, [this](const BuriedFile& file) { return fits(file.entry); });
    if (meant == buried.end()) co_return Restored();
    CO_TRY(Entry entry, co_await restore_buried(layer, call, meant->entry));
    co_return Restored(std::move(entry));
  }

  task<Outcome<Restored>> restore_folder(const Entry& top) const {
    if (!fits_node(top) || (top.state().deleted() && !fits_deletion(top))) co_return Restored();
    if (!top.state().deleted() && !deletion) {
      co_return Failure(
          objects::kNameTaken,
          "A folder exists at this path. To restore the rest of it, or an earlier folder of its name, give the id of "
          "the deletion. The trash lists an earlier folder as 'NAME (deleted ...)/'.");
    }
    Restoration restoration{layer, call, deletion.value_or(deletion_of(top))};
    const auto walked = co_await restoration.folder(top);
    if (!walked && !restoration.has_erased) co_return walked.error();
    CO_CHECK(restoration.result());
    if (restoration.found == 0 && node.empty()) co_return Restored();
    CO_TRY(Restored folder, co_await read_back(top));
    if (call.token.empty()) co_return folder;
    CO_CHECK(co_await seal_with_token(layer, call, folder->path(), folder->version()));
    co_return co_await read_back(top);
  }

  task<Outcome<Restored>> read_back(const Entry& top) const {
    const auto ref = objects::NodeRef::by_path(top.path());
    CO_TRY(Entry entry, co_await layer.trees.find(call, ref));
    co_return Restored(std::move(entry));
  }

  // Where the item is, if the caller may search the disk.
  task<Outcome<Restored>> restore_elsewhere(const std::string& path) const {
    std::set<std::string> tried{path};
    objects::PageQuery query;
    do {
      CO_CHECK(co_await keep_client_waiting(call));
      auto page = co_await layer.trees.trash(call, query);
      if (!page && page.error().code != &s3::kAccessDenied) co_return page.error();
      if (!page) co_return Restored();
      for (const Entry& item : page->entries) {
        const auto place = place_by(item, path);
        if (!place || !tried.insert(*place).second) continue;
        CO_TRY(Restored restored, co_await restore_at(*place));
        if (restored) co_return restored;
      }
      query.token = std::move(page->next);
    } while (!query.token.empty());
    co_return Restored();
  }

  // Where an item of the trash suggests that the wanted one is: it may be that one, contain it, or be what is left of it.
  std::optional<std::string> place_by(const Entry& item, const std::string& path) const {
    if (!fits_deletion(item)) return std::nullopt;
    if (item.state().node() == node) return item.path();
    if (deletion && !node.empty() && item.state().parent() == node) return std::string(objects::folder_of(item.path()));
    return path_through(item, path);
  }
};

}  // namespace

task<Outcome<Entry>> restore(const Layer& layer, const Call& call, const std::string& path, std::optional<std::string> deletion,
                             std::string node) {
  const WantedItem wanted{layer, call, std::move(deletion), std::move(node)};
  CO_TRY(auto restored, co_await wanted.restore_at(path));
  if (!restored && wanted.is_identified()) {
    CO_TRY(restored, co_await wanted.restore_elsewhere(path));
  }
  if (!restored) co_return Failure(s3::kNoSuchKey, "The trash has no such item.");
  co_return *std::move(restored);
}

}  // namespace gabion::gateway::files
