// The reads of a disk that its journal answers, and what they share with its other reads. Internal to tree_reads.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "metadata/state/kv_store.h"
#include "metadata/tree.pb.h"

namespace gabion::metadata::reads {

inline constexpr std::uint32_t kTreePageMax = 10'000;
inline constexpr std::size_t kTreePageBytesMax = 8 * MiB;
inline constexpr std::size_t kRowsScannedMax = 200'000;  // by one read: well under 100 ms

inline Error damaged_tree() { return {Errc::corrupt, "the tree of a disk is damaged"}; }

template <class Message>
Result<void> parse_row(std::string_view value, Message& out) {
  return out.ParseFromArray(value.data(), static_cast<int>(value.size())) ? Result<void>() : damaged_tree();
}

// Sets the bounds of the feed in `page`, and answers TREE_CHANGES, TREE_MOMENT and TREE_ACTIVITY. `top` is the node of
// TreeRequest.within, if there is one. `store` is a snapshot.
Result<void> read_feed(const KvStore& store, const TreeRequest& request, const TreeEntry& top, TreePage& page);

// Sets TreeEntry.deleted_by for the entries of a page of the trash.
Result<void> find_deleters(const KvStore& store, const TreeRequest& request, TreePage& page);

}  // namespace gabion::metadata::reads
