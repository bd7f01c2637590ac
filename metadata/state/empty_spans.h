// EmptySpans remembers key ranges of one table that are known to have no rows. The head of a queue in RocksDB is a run of
// tombstones until it is compacted; with this, each tombstone is stepped over once instead of once for every command.
// It only saves time: no result depends on it. Used by the one thread that writes the table.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace gabion::metadata {

class EmptySpans {
 public:
  // The first key, not less than `key`, that may have a row. Valid until the next change.
  std::string_view skip(std::string_view key) const {
    const auto span = spans_.upper_bound(key);
    return span != spans_.end() && span->second <= key ? std::string_view(span->first) : key;
  }

  // There is no row from `from` up to, but not including, `to`.
  void note_empty(std::string_view from, std::string_view to) {
    if (to <= from) return;
    std::string start(from), end(to);
    auto span = spans_.lower_bound(from);
    for (; span != spans_.end() && span->second <= to; span = spans_.erase(span)) {
      start = std::min(start, span->second);
      end = std::max(end, span->first);
    }
    if (spans_.size() >= kSpansMax) spans_.clear();
    spans_.emplace(std::move(end), std::move(start));
  }

  void note_row(std::string_view key) {
    const auto span = spans_.upper_bound(key);
    if (span == spans_.end() || key < span->second) return;
    std::string start = std::move(span->second);
    spans_.erase(span);
    if (start < key) spans_.emplace(key, std::move(start));
  }

 private:
  static constexpr std::size_t kSpansMax = 65'536;
  std::map<std::string, std::string, std::less<>> spans_;  // disjoint; end -> start
};

}  // namespace gabion::metadata
