#include "metadata/state/counts.h"

#include <fmt/format.h>

#include <map>

#include "metadata/state/block_index.h"
#include "metadata/state/reads.h"

namespace gabion::metadata {
namespace {

constexpr std::uint32_t kCountedAtOnce = 10'000;  // rows, which take a few milliseconds
constexpr std::size_t kCountRowSize = 16;

Result<BucketCount> decode_count(std::string_view row) {
  if (row.size() != kCountRowSize) return Error(Errc::corrupt, "the object count of a bucket is damaged");
  return BucketCount{load_le<std::uint64_t>(row.data()), load_le<std::uint64_t>(row.data() + 8)};
}

BucketCount count_of(const Version* version) {
  return version == nullptr || version->delete_marker() ? BucketCount() : BucketCount{1, version->size()};
}

Result<void> add_to_count(Transaction& tx, BucketId bucket, const BucketCount& added) {
  std::string row = keys::count(bucket);
  std::string value;
  BucketCount count;
  TRY(const bool found, tx.get(Table::other, row, value));
  if (found) {
    TRY(count, decode_count(value));
  }
  value.resize(kCountRowSize);
  store_le(value.data(), count.objects + added.objects);
  store_le(value.data() + 8, count.bytes + added.bytes);
  tx.put(Table::other, std::move(row), std::move(value));
  return {};
}

// Counts up to `limit` rows that the group owns, beginning at Transaction::uncounted().
Result<void> count_rows(Transaction& tx, std::size_t limit) {
  const GroupRange& range = *tx.range();
  std::map<BucketId, BucketCount> found;
  TRY(const auto rows, tx.scan(Table::objects, std::max(tx.uncounted(), range.from), range.to));
  for (std::size_t seen = 0; rows->valid() && seen < limit; rows->next(), ++seen) {
    if (!keys::key_of_row(rows->key()).current) continue;
    ListedObject object;
    TRY(const bool present, reads::decode_listed(rows->value(), object));
    if (!present) continue;
    BucketCount& count = found[load_be64(rows->key().data())];
    ++count.objects;
    count.bytes += object.size;
  }
  TRY_OK(rows->status());
  tx.set_uncounted(rows->valid() ? std::string(rows->key()) : std::string());
  for (const auto& [bucket, count] : found) TRY_OK(add_to_count(tx, bucket, count));
  return {};
}

}  // namespace

namespace apply {

Result<void> count_change(Transaction& tx, BucketId bucket, std::string_view key, const Version* before, const Version* after) {
  if (tx.totals().level < kLevelSwift) return {};
  if (!tx.uncounted().empty() && keys::object_row(bucket, key) >= tx.uncounted()) return {};
  const BucketCount gone = count_of(before);
  const BucketCount come = count_of(after);
  if (gone == come) return {};
  return add_to_count(tx, bucket, {come.objects - gone.objects, come.bytes - gone.bytes});
}

// The level changes last: a scan writes the totals of the commands before this one.
Result<CommandResult> raise_level(Transaction& tx, const RaiseLevel& command) {
  const bool begins_index = tx.totals().level < kLevelBlockIndex && command.level() >= kLevelBlockIndex;
  if (begins_index) TRY_OK(tx.prepare_scans());
  if (tx.totals().level < kLevelSwift && command.level() >= kLevelSwift) TRY_OK(count_rows(tx, kCountedAtOnce));
  tx.totals().level = std::max<std::uint64_t>(tx.totals().level, command.level());
  if (begins_index) TRY_OK(begin_block_index(tx));
  return CommandResult();
}

Result<CommandResult> count_current(Transaction& tx, const CountCurrent& command) {
  if (!tx.uncounted().empty()) TRY_OK(count_rows(tx, std::clamp(command.limit(), 1U, kCountedAtOnce)));
  CommandResult result;
  result.set_more(!tx.uncounted().empty());
  return result;
}

void erase_count(Transaction& tx, BucketId bucket) {
  if (tx.totals().level >= kLevelSwift) tx.erase(Table::other, keys::count(bucket));
}

void leave_count_to_parent(Transaction& tx, std::string_view at) {
  if (at.size() > keys::kBucketSize) erase_count(tx, load_be64(at.data()));
}

}  // namespace apply

// The progress of the counting is read first, so that a count that is called complete is so.
Result<CountPage> reads::counts(const State& state, const CountRequest& request, ReadMode mode) {
  const GroupRange& range = state.range;
  if (!range.owns(request.range_from)) return Error(Errc::moved, fmt::format("group {} does not have this key", range.group));
  TRY(const Row uncounted, state.store.get(Table::other, keys::uncounted(), mode));
  const bool counting = uncounted && range.owns(std::max(*uncounted, range.from));
  CountPage page;
  page.range_to = range.to;
  for (const BucketId bucket : request.buckets) {
    BucketCount& count = page.counts.emplace_back();
    if (!range.touches(bucket)) continue;
    TRY(const Row row, state.store.get(Table::other, keys::count(bucket), mode));
    if (row) {
      TRY(count, decode_count(*row));
    }
    count.complete = !counting || bucket < load_be64(uncounted->data());
  }
  return page;
}

}  // namespace gabion::metadata
