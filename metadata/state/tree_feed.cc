#include "metadata/state/tree_feed.h"

#include <algorithm>
#include <optional>

#include "common/bytes.h"
#include "metadata/state/journal_bounds.h"
#include "metadata/state/keys.h"
#include "metadata/state/transaction.h"

namespace gabion::metadata::reads {
namespace {

using FolderNumbers = google::protobuf::RepeatedField<std::uint64_t>;

// The path below `top` of a node that had the path `key` through these folders; absent if it was elsewhere.
std::optional<std::string> path_below(const TreeEntry& top, const NodeState& node, std::string_view key,
                                      const FolderNumbers& folders) {
  if (!top.state().is_folder()) return node.node() == top.state().node() ? std::optional(node.name()) : std::nullopt;
  for (const std::uint64_t number : folders) {
    key.remove_prefix(key.find('/') + 1);
    if (number == top.version().entry().folder()) return std::string(key);
  }
  return std::nullopt;
}

enum class Sight { none, whole, crossing };

// Rewrites a change for a caller that sees only `top`. A move into it becomes a creation, and a move out of it a deletion.
Sight confine_change(const TreeEntry& top, JournalEntry& entry) {
  const auto now = path_below(top, entry.node(), entry.key(), entry.folders());
  const bool is_move = !entry.former_key().empty();
  const auto before = is_move ? path_below(top, entry.before(), entry.former_key(), entry.former_folders()) : now;
  if (!now && !before) return Sight::none;
  entry.set_key(now ? *now : *before);
  entry.set_former_key(now && before && now != before ? *before : std::string());
  if (!before) entry.clear_before();
  if (!now) {
    *entry.mutable_node() = entry.before();
    entry.mutable_node()->set_deleted(true);
    entry.mutable_node()->set_moved_away(true);
    entry.mutable_node()->set_revision(entry.sequence());
  }
  const auto is_in_root = [&top](const NodeState& node) {
    return !top.state().is_folder() || node.folder() == top.version().entry().folder();
  };
  if (is_in_root(entry.node())) entry.mutable_node()->clear_parent();
  if (entry.has_before() && is_in_root(entry.before())) entry.mutable_before()->clear_parent();
  return now && before ? Sight::whole : Sight::crossing;
}

bool concerns(const TreeEntry& subject, const JournalEntry& entry) {
  return subject.path().empty() || entry.node().node() == subject.state().node() ||
         path_below(subject, entry.node(), {}, entry.folders()) || path_below(subject, entry.node(), {}, entry.former_folders());
}

class FeedReader {
 public:
  FeedReader(const KvStore& store, const TreeRequest& request, const TreeEntry& top, TreePage& page)
      : store_(store), request_(request), disk_(request.bucket()), top_(top), page_(page) {}

  Result<void> run() {
    TRY(const JournalBounds bounds, describe_feed());
    switch (request_.read()) {
      case TREE_CHANGES: return changes(bounds);
      case TREE_MOMENT: return moment(bounds);
      case TREE_ACTIVITY: return activity();
      default: return {};
    }
  }

  Result<void> find_deleters() {
    TRY(const JournalBounds bounds, journal_bounds(store_, disk_));
    const auto rows = store_.iterate_backward(Table::journal, keys::journal(disk_, 0));
    for (TreeEntry& item : *page_.mutable_entries()) {
      // A folder's row has only the time of its deletion, which all changes of one command share.
      const WallMicros time = item.has_marker() ? item.marker().modified_us() : item.version().entry().ended_us();
      std::uint64_t sequence = item.marker().sequence();
      if (!item.has_marker()) {
        TRY(const TreePosition last, position_at(bounds, time));
        sequence = last.number();
      }
      rows->seek(keys::journal(disk_, sequence + 1));
      TRY_OK(rows->status());
      if (!rows->valid()) continue;
      JournalEntry entry;
      TRY_OK(parse_row(rows->value(), entry));
      if (item.has_marker() ? entry.node().node() == item.state().node() && entry.node().deleted() : entry.time_us() == time) {
        item.set_deleted_by(entry.origin().author());
      }
    }
    return {};
  }

 private:
  bool is_full() const {
    return static_cast<std::uint32_t>(page_.changes_size()) >= std::clamp(request_.limit(), 1U, kTreePageMax) ||
           bytes_ >= kTreePageBytesMax;
  }

  Sight confine(JournalEntry& entry) const {
    if (!entry.has_node()) return Sight::none;
    return request_.within().empty() ? Sight::whole : confine_change(top_, entry);
  }

  Result<JournalBounds> describe_feed() {
    TRY(const JournalBounds bounds, journal_bounds(store_, disk_));
    TRY(const Row stored, store_.get(Table::other, keys::totals(), ReadMode::wait));
    TRY(const Totals totals, decode_totals(stored.value_or("")));
    page_.set_head(bounds.head);
    page_.set_trimmed(bounds.trimmed);
    // Once the end of the log may have been lost, this is another history, as that of a restored cluster is.
    TRY(const Row skipped, store_.get(Table::other, keys::skipped(), ReadMode::wait));
    page_.set_cluster(std::string(totals.cluster.raw()));
    // A merge skips numbers too, but far fewer, and the history stays the same.
    const std::uint64_t numbers = skipped && skipped->size() == sizeof(std::uint64_t) ? load_be64(skipped->data()) : 0;
    if (numbers >= kLostNumbersMax) append_be64(*page_.mutable_cluster(), numbers - numbers % kLostNumbersMax);
    // So is that of a folder which was erased, and made again with the same id.
    if (!request_.within().empty())
      append_be64(page_.mutable_cluster()->append(request_.within()), top_.version().entry().folder());
    return bounds;
  }

  std::unique_ptr<KvIterator> journal_rows() const {
    return store_.iterate(Table::journal, keys::successor(keys::rows_from(disk_, {})));
  }

  // The `text` of a position in the feed is the time of its entry. A server that is restored from a snapshot gives the same
  // sequences to other entries, but not the same times.
  static TreePosition feed_position(std::uint64_t sequence, WallMicros time) {
    TreePosition position;
    position.set_number(sequence);
    append_be64(*position.mutable_text(), time);
    return position;
  }

  Result<bool> has_position(const JournalBounds& bounds, const TreePosition& position) const {
    if (position.number() == bounds.trimmed) return feed_position(bounds.trimmed, bounds.trimmed_at).text() == position.text();
    TRY(const Row row, store_.get(Table::journal, keys::journal(disk_, position.number()), ReadMode::wait));
    if (!row) return false;
    JournalEntry entry;
    TRY_OK(parse_row(*row, entry));
    return feed_position(entry.sequence(), entry.time_us()).text() == position.text();
  }

  Result<void> changes(const JournalBounds& bounds) {
    TreePosition& next = *page_.mutable_next();
    next = request_.after();
    if (next.number() < page_.trimmed()) return {};
    if (!next.text().empty()) {
      TRY(const bool is_known, has_position(bounds, next));
      if (!is_known) return Error(Errc::conflict, "the journal has no such entry");
    }
    if (next.number() >= page_.head()) return {};
    const auto rows = journal_rows();
    rows->seek(keys::journal(disk_, next.number() + 1));
    for (std::size_t seen = 0; rows->valid() && seen < kRowsScannedMax; rows->next(), ++seen) {
      JournalEntry entry;
      TRY_OK(parse_row(rows->value(), entry));
      const Sight sight = confine(entry);
      if (sight != Sight::none && is_full()) break;
      if (sight == Sight::crossing && entry.has_children()) {
        page_.set_list_again(page_.changes().empty());
        break;
      }
      next = feed_position(entry.sequence(), entry.time_us());
      if (sight == Sight::none) continue;
      bytes_ += rows->value().size();
      *page_.add_changes() = std::move(entry);
    }
    return rows->status();
  }

  Result<void> moment(const JournalBounds& bounds) {
    if (request_.time_us() < bounds.trimmed_at) return Error(Errc::not_found, "the journal does not reach back that far");
    TRY(*page_.mutable_next(), position_at(bounds, request_.time_us()));
    return {};
  }

  // A binary search: the times of the entries ascend, as far as the clocks of the nodes agree.
  Result<TreePosition> position_at(const JournalBounds& bounds, WallMicros time) const {
    const auto rows = journal_rows();
    std::uint64_t low = bounds.trimmed;  // an entry that is not later
    WallMicros low_time = bounds.trimmed_at;
    for (std::uint64_t high = bounds.head; low < high;) {
      const std::uint64_t middle = high - (high - low) / 2;
      rows->seek(keys::journal(disk_, middle));
      TRY_OK(rows->status());
      JournalEntry entry;
      if (rows->valid()) TRY_OK(parse_row(rows->value(), entry));
      if (rows->valid() && entry.sequence() <= high && entry.time_us() <= time) {
        low = entry.sequence();
        low_time = entry.time_us();
      } else {
        high = middle - 1;
      }
    }
    return feed_position(low, low_time);
  }

  Result<void> activity() {
    const auto rows = store_.iterate_backward(Table::journal, keys::journal(disk_, 0));
    rows->seek(keys::journal(disk_, request_.has_after() ? request_.after().number() : UINT64_MAX));
    JournalEntry entry;
    for (std::size_t seen = 0; rows->valid(); rows->next(), ++seen) {
      TRY_OK(parse_row(rows->value(), entry));
      if (entry.time_us() <= request_.since()) break;
      const bool is_shown = confine(entry) != Sight::none && concerns(page_.subject(), entry);
      if ((is_shown && is_full()) || seen == kRowsScannedMax) {
        page_.mutable_next()->set_number(entry.sequence() + 1);
        break;
      }
      if (!is_shown) continue;
      bytes_ += rows->value().size();
      page_.add_changes()->Swap(&entry);
    }
    return rows->status();
  }

  const KvStore& store_;
  const TreeRequest& request_;
  const BucketId disk_;
  const TreeEntry& top_;
  TreePage& page_;
  std::size_t bytes_ = 0;
};

}  // namespace

Result<void> read_feed(const KvStore& store, const TreeRequest& request, const TreeEntry& top, TreePage& page) {
  return FeedReader(store, request, top, page).run();
}

Result<void> find_deleters(const KvStore& store, const TreeRequest& request, TreePage& page) {
  return FeedReader(store, request, TreeEntry::default_instance(), page).find_deleters();
}

}  // namespace gabion::metadata::reads
