#include "metadata/state/expiry.h"

#include "metadata/state/reads.h"
#include "metadata/state/tree_reads.h"

namespace gabion::metadata {
namespace {

constexpr WallMicros kOrderAheadMax = 60'000'000;

}  // namespace

void apply::index_expiry(Transaction& tx, const Step& step, BucketId bucket, std::string_view key, Version& version) {
  version.clear_sweep_at_us();
  if (version.delete_at_us() == 0) return;
  std::uint64_t& order = tx.totals().order;
  order = std::max(order + 1, step.time_us);
  // The order never goes back, so a clock that was wrong once leaves it far ahead. The reader's periodic rescan finds such rows.
  const bool is_order_sound = order - step.time_us <= kOrderAheadMax;
  version.set_sweep_at_us(std::max(version.delete_at_us(), is_order_sound ? order : step.time_us));
  std::string value;
  append_be64(value, version.delete_at_us());
  tx.put(Table::other, keys::expiry(version.sweep_at_us(), bucket, key), std::move(value));
}

void apply::unindex_expiry(Transaction& tx, BucketId bucket, std::string_view key, const Version& version) {
  if (version.sweep_at_us() != 0) tx.erase(Table::other, keys::expiry(version.sweep_at_us(), bucket, key));
}

// The order is read before the rows: what is indexed in between is found by the next call.
Result<ExpiredPage> reads::expired(const State& state, const ExpiredRequest& request) {
  ExpiredPage page;
  TRY(const Row stored_totals, state.store.get(Table::other, keys::totals(), ReadMode::wait));
  if (!stored_totals) return page;
  TRY(const Totals totals, decode_totals(*stored_totals));
  TRY(const Row uncounted, state.store.get(Table::other, keys::uncounted(), ReadMode::wait));
  page.counting = uncounted.has_value();

  const std::string first = keys::expiry_from(0);
  const std::string end = keys::expiry_from(request.until);
  std::string from = request.after.row;
  if (totals.order != request.after.order) from = std::min(from, keys::expiry_from(request.after.order + 1));
  from = std::max(from, first);
  const auto rows = state.store.iterate(Table::other, end);
  rows->seek(from);
  for (std::size_t seen = 0; rows->valid() && seen < request.limit; rows->next(), ++seen) {
    if (rows->key().size() <= first.size() + keys::kBucketSize || rows->value().size() != sizeof(WallMicros)) {
      return Error(Errc::corrupt, "a row of the expiry index is damaged");
    }
    const std::string_view row = rows->key().substr(first.size());
    if (!state.range.owns(row)) continue;  // left by a split, until it is trimmed with its object
    const BucketId bucket = load_be64(row.data());
    std::optional<std::string> key(row.substr(keys::kBucketSize));
    if (is_disk(bucket)) {
      TRY(key, path_of(state.store, bucket, row.substr(keys::kBucketSize)));
    }
    if (key) page.objects.push_back({bucket, *std::move(key), load_be64(rows->value().data())});
  }
  TRY_OK(rows->status());
  page.more = rows->valid();
  page.next = {page.more ? std::string(rows->key()) : std::max(from, end), totals.order};
  return page;
}

}  // namespace gabion::metadata
