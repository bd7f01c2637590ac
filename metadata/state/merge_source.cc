// What the source of a merge hands over, and when it declines.
#include <string>
#include <string_view>

#include "metadata/state/merge.h"

namespace gabion::metadata::apply {
namespace {

constexpr std::string_view kSourceInUse = "its objects have changed recently";
constexpr std::size_t kPairOverhead = 12;  // tags and lengths

// Empty: the row does not keep the range from merging.
std::string_view obstacle_in_source(std::string_view key, std::string_view value, WallMicros idle_since) {
  const keys::InMerge rule = keys::in_merge(key.front());
  if (rule == keys::InMerge::trim_mark) {
    const bool is_old = value.size() == 2 * sizeof(WallMicros) && load_be64(value.data() + sizeof(WallMicros)) < idle_since;
    return is_old ? "" : kSourceInUse;
  }
  if (rule != keys::InMerge::waits) return {};
  if (key.starts_with(keys::all_doomed())) return "it has garbage to collect";
  if (key.starts_with(keys::all_repairs())) return "it has blocks to repair";
  if (key.starts_with(keys::all_version_logs())) return "a backup or replication has not read all its changes";
  return "a copy, a write or a cleanup is in progress in it";
}

// Returns the obstacle, if there is one.
Result<std::string_view> export_table(Transaction& tx, Table table, WallMicros idle_since,
                                      google::protobuf::RepeatedPtrField<Pair>& out, std::size_t& bytes) {
  TRY(const auto rows, tx.scan(table, {}));
  while (rows->valid()) {
    if (table == Table::other) {
      const std::string_view obstacle = obstacle_in_source(rows->key(), rows->value(), idle_since);
      if (!obstacle.empty()) return obstacle;
      if (keys::in_merge(rows->key().front()) == keys::InMerge::dropped) {
        rows->seek(keys::successor(rows->key().substr(0, 1)));
        continue;
      }
    }
    bytes += rows->key().size() + rows->value().size() + kPairOverhead;
    if (bytes > kMergedBytesMax) return std::string_view("its metadata is too large");
    Pair& row = *out.Add();
    row.set_name(std::string(rows->key()));
    row.set_value(std::string(rows->value()));
    rows->next();
  }
  TRY_OK(rows->status());
  return std::string_view();
}

}  // namespace

Result<CommandResult> export_range(Transaction& tx, WallMicros idle_since) {
  if (tx.range()->group == kRootGroup) return refuse(STALE, "group 0 is never merged away");
  TRY(const auto journal, tx.scan_queue(Table::journal, {}));
  if (journal->valid()) return refuse(STALE, kSourceInUse);
  CommandResult result;
  RangeRows& rows = *result.mutable_rows();
  rows.set_totals(encode_totals(tx.totals()));
  rows.set_index(tx.totals().index + 1 + tx.skipped());
  std::size_t bytes = 0;
  for (const auto& [table, out] :
       {std::pair(Table::other, rows.mutable_other()), std::pair(Table::objects, rows.mutable_objects()),
        std::pair(Table::manifests, rows.mutable_manifests())}) {
    TRY(const std::string_view obstacle, export_table(tx, table, idle_since, *out, bytes));
    if (!obstacle.empty()) return refuse(STALE, obstacle);
  }
  return result;
}

}  // namespace gabion::metadata::apply
