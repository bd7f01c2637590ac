#include "gateway/usage/stock.h"

#include <map>

namespace gabion::gateway::usage {
namespace {

using metadata::BucketUsage;
using metadata::ClassUsage;

constexpr std::size_t kRowsAtOnce = 1000;

struct Sum {
  std::uint64_t bytes = 0, objects = 0, upload_bytes = 0;
  __int128 byte_us = 0;  // what came later than the moment counts against it until the next one
};
struct Bucket {
  std::string tenant;
  WallMicros changed = 0;
  std::map<std::string, Sum> classes;
};
using Buckets = std::map<metadata::BucketId, Bucket>;

void add(Sum& sum, const ClassUsage& usage, WallMicros since, WallMicros at) {
  sum.bytes += usage.bytes();
  sum.objects += usage.objects();
  sum.upload_bytes += usage.upload_bytes();
  const __int128 until_since = static_cast<__int128>(usage.byte_us_high()) << 64 | usage.byte_us_low();
  sum.byte_us += until_since + static_cast<__int128>(usage.bytes()) * (static_cast<__int128>(at) - since);
}

task<Result<void>> add_group(metadata::Metadata& metadata, Context ctx, metadata::GroupId group, WallMicros at,
                             Buckets& buckets) {
  metadata::Metadata::UsagePosition after;
  for (;;) {
    CO_TRY(const auto rows, co_await metadata.usage(ctx, group, after, kRowsAtOnce));
    for (const BucketUsage& row : rows) {
      if (row.dividing()) co_return Error(Errc::conflict, "a split has cut a bucket, and its halves are not counted apart yet");
      Bucket& bucket = buckets[row.bucket()];
      bucket.tenant = row.owner();
      bucket.changed = std::max<WallMicros>(bucket.changed, row.since_us());
      for (const ClassUsage& usage : row.classes()) add(bucket.classes[usage.storage_class()], usage, row.since_us(), at);
    }
    if (rows.size() < kRowsAtOnce) co_return Result<void>();
    after = {rows.back().bucket(), rows.back().writer()};
  }
}

// Which group has what. While that changes, keys may be met twice or not at all.
task<Result<std::string>> division(metadata::Metadata& metadata, Context ctx) {
  const auto current = co_await metadata.cluster_state(ctx);
  if (!current && current.error().code == Errc::not_found) co_return std::string();
  if (!current) co_return current.error();
  if (current->state.splits_size() != 0) co_return Error(Errc::conflict, "a range of keys is being split");
  if (current->state.has_merge()) co_return Error(Errc::conflict, "two ranges of keys are being merged");
  std::string out;
  for (const metadata::RangeInfo& range : current->state.ranges()) out += std::to_string(range.group()) + "\n";
  co_return out;
}

// Who owns a bucket pays for all that is in it. Its usage names the owner of what came last, which is all that is known of a
// bucket that is deleted.
StockPage page_of(const Buckets& buckets, const std::map<metadata::BucketId, metadata::Bucket>& records, WallMicros at) {
  StockPage page;
  page.set_time_us(at);
  for (const auto& [id, bucket] : buckets) {
    const auto record = records.find(id);
    const std::string& tenant = record == records.end() ? bucket.tenant : record->second.owner();
    if (tenant.empty() || tenant.starts_with('$')) continue;  // the cluster's own, such as that of a backup drill
    StoredBucket& stored = *page.add_buckets();
    stored.set_bucket(id);
    stored.set_tenant(tenant);
    stored.set_changed_us(bucket.changed);
    if (record != records.end()) stored.set_name(record->second.name());
    for (const auto& [name, sum] : bucket.classes) {
      const auto byte_us = static_cast<unsigned __int128>(std::max<__int128>(sum.byte_us, 0));
      StoredClass& in = *stored.add_classes();
      in.set_name(name);
      in.set_bytes(sum.bytes);
      in.set_objects(sum.objects);
      in.set_upload_bytes(sum.upload_bytes);
      set_byte_us(in, byte_us);
    }
  }
  return page;
}

}  // namespace

task<Result<std::vector<std::uint64_t>>> stock_hours(Books& books, Context ctx, std::uint64_t end) {
  CO_TRY(const auto names, co_await books.list(ctx, "stock/", stock_page(end)));
  std::vector<std::uint64_t> hours;
  for (const std::string& name : names) hours.push_back(hour_of_page(name));
  co_return hours;
}

task<Result<StockPage>> read_stock(Books& books, Context ctx, std::uint64_t hour) {
  CO_TRY(const std::string content, co_await books.read(ctx, stock_page(hour)));
  StockPage page;
  if (!page.ParseFromString(content)) co_return Error(Errc::corrupt, stock_page(hour) + " of the usage ledger is damaged");
  co_return page;
}

task<Result<StockPage>> take_stock(metadata::Metadata& metadata, Context ctx, WallMicros at) {
  CO_TRY(const std::string before, co_await division(metadata, ctx));
  Buckets buckets;
  CO_TRY(const auto groups, co_await metadata.groups(ctx));
  for (const metadata::GroupId group : groups) CO_CHECK(co_await add_group(metadata, ctx, group, at, buckets));
  CO_TRY(const auto all, co_await metadata.buckets(ctx));
  std::map<metadata::BucketId, metadata::Bucket> records;
  for (const metadata::Bucket& record : all) records.emplace(record.id(), record);
  CO_TRY(const std::string after, co_await division(metadata, ctx));
  if (after != before) co_return Error(Errc::conflict, "a range of keys was split or merged meanwhile");
  co_return page_of(buckets, records, at);
}

}  // namespace gabion::gateway::usage
