// TreeView presents a snapshot of a disk as the rows of a flat bucket, so that the reads by key run on it unchanged. A
// depth-first walk is in the order of keys, because the names of folders end with a slash. Hidden rows of folders are left out.
// Read-only; its iterators must not outlive it.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "metadata/state/reads.h"

namespace gabion::metadata::reads {

class TreeView final : public KvStore {
 public:
  enum class Rows { all, live };  // live: scans may skip deleted folders with everything below them

  TreeView(const KvStore& store, BucketId disk, Rows rows) : store_(store.snapshot()), disk_(disk), rows_(rows) {}

  Result<Row> get(Table table, std::string_view key, ReadMode mode) const override;
  std::unique_ptr<KvIterator> iterate(Table table, std::string upper_bound) const override;
  // Not of the objects table.
  std::unique_ptr<KvIterator> iterate_backward(Table table, std::string lower_bound) const override;
  std::unique_ptr<const KvStore> snapshot() const override { return std::make_unique<TreeView>(*store_, disk_, rows_); }
  Result<void> write(const Changes& /*changes*/) override { return flush(); }
  Result<void> flush() override { return Error(Errc::internal, "the view of a disk cannot be written"); }

 private:
  const std::unique_ptr<const KvStore> store_;
  const BucketId disk_;
  const Rows rows_;
};

inline bool needs_view(const State& state, BucketId bucket) { return is_disk(bucket) && !state.is_view; }

// Calls `read` with the state as a disk's view presents it.
template <class Read>
auto through_view(const State& state, BucketId disk, TreeView::Rows rows, Read read) {
  const TreeView view(state.store, disk, rows);
  return read(State{view, state.range, true});
}

inline Error not_in_reverse() { return {Errc::invalid, "a disk cannot be listed in reverse"}; }

}  // namespace gabion::metadata::reads
