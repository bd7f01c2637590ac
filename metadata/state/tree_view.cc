#include "metadata/state/tree_view.h"

#include <vector>

#include "common/check.h"
#include "metadata/state/keys.h"
#include "metadata/state/tree_rows.h"

namespace gabion::metadata::reads {
namespace {

class DepthFirstIterator final : public KvIterator {
 public:
  DepthFirstIterator(const KvStore& store, BucketId disk, TreeView::Rows rows, std::string upper_bound)
      : first_(keys::rows_from(disk, {})),
        upper_bound_(std::move(upper_bound)),
        skips_deleted_(rows == TreeView::Rows::live),
        rows_(store.iterate(Table::objects, keys::successor(first_))) {}

  void seek(std::string_view row) override {
    levels_.assign(1, {first_ + tree::stored_key(tree::kRootFolder, {}), first_.size()});
    key_ = first_;
    valid_ = false;
    if (row > first_ && !row.starts_with(first_)) return;
    std::string_view rest = row > first_ ? row.substr(first_.size()) : std::string_view();
    for (;;) {
      // A row ends with 0x00 and perhaps a binary sequence, which is no part of the path.
      const std::size_t slash = rest.substr(0, rest.find('\0')).find('/');
      if (slash == std::string_view::npos) break;
      const std::string_view name = rest.substr(0, slash + 1);
      const std::string_view below = rest.substr(name.size());
      if (below.empty() || below == std::string_view("\0", 1)) break;
      const std::string folder_row = levels_.back().prefix + std::string(name) + '\0';
      rows_->seek(folder_row);
      if (!rows_->valid() || rows_->key() != folder_row) return settle();
      if (!load_folder()) return;
      descend();
      rest = below;
    }
    rows_->seek(levels_.back().prefix + std::string(rest));
    settle();
  }

  void next() override {
    if (at_folder_) {
      enter_folder();
    } else {
      rows_->next();
    }
    settle();
  }

  bool valid() const override { return valid_; }
  Result<void> status() const override { return status_ ? rows_->status() : status_; }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return rows_->value(); }

 private:
  struct Level {
    std::string prefix;          // of its rows
    std::size_t path_end = 0;    // in key_
    std::string resume_at = {};  // the row after its own, in its parent
  };

  // What follows the folder's number in the current row.
  std::string_view rest_of_row() const { return rows_->key().substr(levels_.back().prefix.size()); }

  bool load_folder() {
    if (folder_.ParseFromArray(rows_->value().data(), static_cast<int>(rows_->value().size())) &&
        levels_.size() <= tree::kPathMax) {
      return true;
    }
    status_ = Error(Errc::corrupt, "a folder of a disk is damaged");
    return false;
  }

  // Into the folder of the current row, without moving.
  void descend() {
    const std::string_view name = rest_of_row().substr(0, rest_of_row().size() - 1);
    key_.resize(levels_.back().path_end);
    key_.append(name);
    std::string resume_at(rows_->key());
    resume_at.back() = '\x01';
    levels_.push_back({first_ + tree::stored_key(folder_.entry().folder(), {}), key_.size(), std::move(resume_at)});
  }

  void enter_folder() {
    if ((skips_deleted_ ? folder_.entry().live() : folder_.entry().stored()) == 0) return rows_->next();
    descend();
    rows_->seek(levels_.back().prefix);
  }

  // From wherever the stored rows stand to the next row of the view.
  void settle() {
    for (valid_ = false; status();) {
      if (!rows_->valid() || !rows_->key().starts_with(levels_.back().prefix)) {
        if (levels_.size() == 1) return;
        rows_->seek(levels_.back().resume_at);
        levels_.pop_back();
        continue;
      }
      key_.resize(levels_.back().path_end);
      key_.append(rest_of_row());
      if (!upper_bound_.empty() && key_ >= upper_bound_) return;
      at_folder_ = tree::is_folder(keys::key_of_row(rows_->key()).key);
      if (at_folder_ && !load_folder()) return;
      // A listing of objects passes delete markers by, and counts them to bound its work. It also sees an empty kept folder.
      valid_ = !at_folder_ || !tree::is_hidden(folder_) || (skips_deleted_ && folder_.entry().live() == 0);
      if (valid_) return;
      enter_folder();
    }
  }

  const std::string first_;  // the prefix of the disk's rows
  const std::string upper_bound_;
  const bool skips_deleted_;
  const std::unique_ptr<KvIterator> rows_;
  std::vector<Level> levels_;
  std::string key_;
  Version folder_;  // the current row, if at_folder_
  bool at_folder_ = false;
  bool valid_ = false;
  Result<void> status_;
};

}  // namespace

Result<Row> TreeView::get(Table table, std::string_view key, ReadMode mode) const {
  if (table != Table::objects) return store_->get(table, key, mode);
  const std::string_view path = keys::key_of_row(key).key;
  const tree::GetRow get = [this, mode](Table in, std::string_view row) { return store_->get(in, row, mode); };
  TRY(const tree::Walk walk, tree::walk(get, disk_, path));
  if (walk.key.empty()) return Row();
  TRY(Row row, get(table, keys::rows_from(disk_, walk.key).append(key.substr(keys::kBucketSize + path.size()))));
  Version folder;
  if (row && tree::is_folder(path) && folder.ParseFromString(*row) && tree::is_hidden(folder)) return Row();
  return row;
}

std::unique_ptr<KvIterator> TreeView::iterate(Table table, std::string upper_bound) const {
  if (table != Table::objects) return store_->iterate(table, std::move(upper_bound));
  return std::make_unique<DepthFirstIterator>(*store_, disk_, rows_, std::move(upper_bound));
}

std::unique_ptr<KvIterator> TreeView::iterate_backward(Table table, std::string lower_bound) const {
  GABION_CHECK(table != Table::objects, "reverse listings of disks are refused before this");
  return store_->iterate_backward(table, std::move(lower_bound));
}

}  // namespace gabion::metadata::reads
