#include "gateway/moves/tree_move.h"

#include <map>
#include <set>

#include "gateway/files/conflict_name.h"
#include "gateway/files/steps.h"
#include "gateway/files/trash.h"
#include "gateway/moves/file_move.h"

namespace gabion::gateway::moves {
namespace {

using objects::NodeRef;

constexpr int kPassesMax = 5;  // while others add and rename files

class TreeMove {
 public:
  explicit TreeMove(const Job& job) : job_(job) {}

  task<Outcome<Leftovers>> run() {
    if (job_.record.erases() && job_.record.attempts() > 0) CO_CHECK(co_await erase_deleted_items());
    for (const Item& item : job_.record.items()) {
      const Outcome<> moved = co_await move_item(item);
      if (!moved && job_.is_transient(moved.error())) co_return moved.error();
      if (!moved) leave(item.node(), item.name(), moved.error());
    }
    co_return leftovers_;
  }

 private:
  void leave(const std::string& node, const std::string& path, const Failure& reason) {
    if (!left_.insert(node).second || leftovers_.count++ != 0) return;
    leftovers_.path = path;
    leftovers_.reason = reason;
  }

  // Each pass finds the item by its id, and takes what has been added or renamed during the pass before.
  task<Outcome<>> move_item(const Item& item) {
    const std::uint64_t left_before = leftovers_.count;
    for (int pass = 0; pass < kPassesMax; ++pass) {
      CO_TRY(const auto entry, co_await job_.find(job_.source, NodeRef::by_id(item.node())));
      if (!entry && pass == 0 && job_.record.attempts() > 0) co_return Outcome<>();
      if (!entry || entry->state().parent() != item.parent()) {
        co_return Failure(s3::kNoSuchKey, "Somebody else has moved or deleted it meanwhile.");
      }
      CO_TRY(const bool is_gone, co_await move_entry(*entry, item, job_.record.folder()));
      if (is_gone) co_return Outcome<>();
    }
    if (leftovers_.count != left_before) co_return Outcome<>();
    co_return Failure(files::kSourceChanged, "Files are still being added to it.");
  }

  // Returns whether it has left the source. Fails if there is no point in going on with the item.
  task<Outcome<bool>> move_entry(const Entry& entry, const Item& item, const std::string& folder) {
    if (left_.contains(item.node())) co_return false;
    auto moving = entry.state().is_folder() ? move_folder(entry, item, folder) : move_file(job_, entry, item, folder);
    Outcome<> moved = co_await std::move(moving);
    // Somebody has saved it under its old path after it had left, or has edited the copy. Both are kept.
    if (!moved && moved.error().code == &objects::kNameTaken && !entry.state().is_folder() && folder != job_.record.folder()) {
      const Outcome<bool> is_freed = co_await rename_earlier_arrival(job_, item, folder);
      if (!is_freed && job_.is_transient(is_freed.error())) co_return is_freed.error();
      const Item late = is_freed && *is_freed ? item : child_item(entry, folder, files::conflict_name(entry));
      moved = co_await move_file(job_, entry, late, folder);
    }
    if (moved) co_return true;
    const s3::ErrorCode* const code = moved.error().code;
    if (job_.is_transient(moved.error()) || code == &objects::kParentMoved) co_return moved.error();
    if (code != &objects::kNodeMoved && code != &objects::kFolderNotEmpty) leave(item.node(), entry.path(), moved.error());
    co_return false;
  }

  task<Outcome<>> move_folder(const Entry& entry, const Item& item, const std::string& folder) {
    CO_CHECK(co_await make_folder(entry, item, folder));
    const auto move_page = [&](const std::vector<Entry>& page) { return move_children(page, item.new_node()); };
    CO_CHECK(co_await files::for_each_page(job_.layer, job_.source, entry, job_.record.erases(), move_page));
    CO_CHECK(co_await delete_entry(job_, job_.source, entry));
    if (job_.record.erases()) CO_CHECK(co_await erase_folder(entry));
    co_return Outcome<>();
  }

  task<Outcome<>> make_folder(const Entry& original, const Item& item, const std::string& folder) const {
    for (int attempt = 1;; ++attempt) {
      CO_TRY(const auto earlier, co_await job_.find(job_.target, NodeRef::by_id(item.new_node())));
      if (earlier) co_return earlier->state().is_folder() ? Outcome<>() : Outcome<>(Failure(objects::kNodeIdTaken));
      CO_TRY(const auto parent, co_await job_.find(job_.target, NodeRef::by_id(folder)));
      if (!parent) co_return Failure(objects::kParentMoved);
      const std::string path = parent->path() + item.name() + "/";
      const objects::BucketRef disk = files::disk_of(job_.target);
      const auto made =
          co_await files::copy_folder_itself(job_.layer, job_.target, disk, original, path, item.new_node(), folder);
      if (made) co_return Outcome<>();
      const s3::ErrorCode* const code = made.error().code;
      const bool is_taken = code == &objects::kNameTaken || code == &objects::kNodeIdTaken;  // perhaps by another move of it
      if ((code != &objects::kParentMoved && !is_taken) || attempt == kPassesMax) co_return made.error();
    }
  }

  // A folder that a late save has made again joins the one that has moved.
  Item child_item(const Entry& child, const std::string& folder, const std::string& name) const {
    Item item;
    item.set_node(child.state().node());
    item.set_name(name);
    item.set_new_node(job_.new_node(child.state().is_folder() ? std::string() : item.node(), folder, name));
    return item;
  }

  task<Outcome<>> move_child(const Entry& child, const std::string& folder) {
    const Item item = child_item(child, folder, child.state().name());
    if (child.state().deleted()) co_return co_await finish_erasing(child, item.new_node());
    CO_CHECK(co_await move_entry(child, item, folder));
    co_return Outcome<>();
  }

  task<Outcome<>> move_children(const std::vector<Entry>& page, const std::string& folder) {
    Outcome<> result;
    const auto move_one = [&](std::size_t i) -> task<void> {
      if (!result || page[i].state().is_folder()) co_return;
      const Outcome<> moved = co_await move_child(page[i], folder);
      if (!moved) result = moved;
    };
    co_await files::run_together(job_.source, page.size(), move_one);
    CO_CHECK(result);
    for (const Entry& child : page) {
      if (child.state().is_folder()) CO_CHECK(co_await move_child(child, folder));
    }
    co_return Outcome<>();
  }

  // It stays in the trash if it holds what was deleted earlier.
  task<Outcome<>> erase_folder(const Entry& folder) const {
    const auto ref = NodeRef::by_path(folder.path());
    const objects::PageQuery first({}, 1);
    const auto page = co_await job_.layer.trees.history(job_.source, ref, first);
    if (!page) co_return job_.is_transient(page.error()) ? Outcome<>(page.error()) : Outcome<>();
    const Entry& deleted = page->subject;
    const bool is_empty = deleted.state().node() == folder.state().node() && deleted.version().entry().stored() == 0;
    if (!is_empty || !job_.allows("s3:DeleteObjectVersion", deleted)) co_return Outcome<>();
    co_return co_await erase_deleted(job_, std::vector<Entry>(1, deleted));
  }

  // An earlier run may have ended between a deletion and its erasure.
  task<Outcome<>> finish_erasing(const Entry& deleted, const std::string& copy) const {
    if (files::deletion_of(deleted) != job_.record.deletion()) co_return Outcome<>();
    co_return co_await (deleted.state().is_folder() ? erase_folder(deleted) : erase_original(job_, deleted, copy));
  }

  task<Outcome<>> erase_deleted_items() const {
    std::map<std::string, std::string> copies;
    std::set<std::string> folders;
    for (const Item& item : job_.record.items()) {
      copies[item.node()] = item.new_node();
      folders.insert(item.parent());
    }
    const auto visit = [&](const std::vector<Entry>& page) -> task<Outcome<>> {
      for (const Entry& entry : page) {
        const auto copy = copies.find(entry.state().node());
        if (entry.state().deleted() && copy != copies.end()) CO_CHECK(co_await finish_erasing(entry, copy->second));
      }
      co_return Outcome<>();
    };
    for (const std::string& node : folders) {
      const auto folder = co_await job_.find(job_.source, NodeRef::by_id(node));
      Outcome<> erased = folder ? Outcome<>() : Outcome<>(folder.error());
      if (folder && *folder) erased = co_await files::for_each_page(job_.layer, job_.source, **folder, true, visit);
      if (!erased && job_.is_transient(erased.error())) co_return erased;
    }
    co_return Outcome<>();
  }

  const Job& job_;
  Leftovers leftovers_;
  std::set<std::string> left_;  // their nodes
};

}  // namespace

task<Outcome<Leftovers>> move_items(const Job& job) {
  TreeMove move(job);
  co_return co_await move.run();
}

}  // namespace gabion::gateway::moves
