#include "gateway/usage/report.h"

#include <algorithm>
#include <map>

#include "common/calendar.h"
#include "gateway/usage/meter.h"
#include "gateway/usage/stock.h"

namespace gabion::gateway::usage {
namespace {

constexpr std::size_t kPeriodsMax = 750;  // the hours of a month
constexpr std::uint64_t kHoursOfDay = 24;

std::uint64_t next_border(std::uint64_t hour, Span by) {
  if (by == Span::hour) return hour + 1;
  if (by == Span::day) return (hour / kHoursOfDay + 1) * kHoursOfDay;
  return beginning_of_next_month(hour * kHour) / kHour;
}

std::string_view without_tenant(std::string_view record_name) { return record_name.substr(record_name.rfind(':') + 1); }

// One report while it is made.
class Making {
 public:
  Making(metadata::Metadata& metadata, Books& books, Context ctx, const ReportQuestion& question, WallMicros now)
      : metadata_(metadata), books_(books), ctx_(ctx), question_(question), now_(now) {}

  task<Result<Report>> make() {
    CO_TRY(borders_, borders(question_));
    CO_CHECK(co_await add_traffic_of_all());
    CO_CHECK(co_await add_storage());
    co_return finish();
  }

 private:
  using Key = std::tuple<std::size_t, std::string, std::uint64_t>;  // period, tenant, bucket
  using Sums = std::map<std::pair<std::uint64_t, std::string>, unsigned __int128>;  // by bucket and class

  BucketUse& use(std::size_t period, std::uint64_t bucket, const std::string& tenant, const std::string& name) {
    BucketUse& out = uses_[{period, tenant, bucket}];
    out.traffic.set_bucket(bucket);
    out.traffic.set_tenant(tenant);
    if (!name.empty()) names_[bucket] = without_tenant(name);
    return out;
  }
  bool is_asked_for(const std::string& tenant) const { return question_.tenant.empty() || tenant == question_.tenant; }

  task<Result<void>> add_traffic_of_all() {
    CO_TRY(const auto pages, co_await books_.list(ctx_, traffic_pages(borders_.front()), traffic_pages(borders_.back())));
    for (const std::string& name : pages) {
      const auto border = std::upper_bound(borders_.begin(), borders_.end(), hour_of_page(name));
      const auto period = static_cast<std::size_t>(border - borders_.begin()) - 1;
      CO_TRY(const std::string content, co_await books_.read(ctx_, name));
      TrafficPage page;
      if (!page.ParseFromString(content)) co_return Error(Errc::corrupt, name + " of the usage ledger is damaged");
      for (const BucketTraffic& traffic : page.buckets()) {
        if (!is_asked_for(traffic.tenant())) continue;
        add_traffic(use(period, traffic.bucket(), traffic.tenant(), traffic.name()).traffic, traffic);
      }
    }
    co_return Result<void>();
  }

  task<Result<StockPage>> read_stock(std::uint64_t hour) {
    CO_TRY(const std::string content, co_await books_.read(ctx_, stock_page(hour)));
    StockPage page;
    if (!page.ParseFromString(content)) co_return Error(Errc::corrupt, stock_page(hour) + " of the usage ledger is damaged");
    co_return page;
  }

  // At a border: the newest that was taken up to then. Before the first one nothing was counted.
  task<Result<StockPage>> stock_at(std::uint64_t border) {
    if (border * kHour > now_) {
      auto present = co_await take_stock(metadata_, ctx_, now_);
      if (present || present.error().code != Errc::conflict) co_return present;
    }
    if (taken_.empty()) co_return StockPage();
    const auto after = std::upper_bound(taken_.begin(), taken_.end(), border);
    const std::uint64_t hour = after == taken_.begin() ? taken_.front() : *(after - 1);
    CO_TRY(StockPage page, co_await read_stock(hour));
    const std::uint64_t until = std::min({border, page.holds_until_hour(), now_ / kHour});
    if (until <= hour) co_return page;
    // The page may also be missing because the cluster was down, after objects had been deleted.
    auto reading = after != taken_.end() ? read_stock(*after) : take_stock(metadata_, ctx_, now_);
    const auto later = co_await std::move(reading);
    if (!later && later.error().code != Errc::conflict) co_return later;
    co_return carried_forward(std::move(page), until * kHour, later ? *later : StockPage());
  }

  task<Result<void>> add_storage() {
    CO_TRY(const auto pages, co_await books_.list(ctx_, "stock/", stock_page(now_ / kHour + 1)));
    for (const std::string& name : pages) taken_.push_back(hour_of_page(name));
    CO_TRY(const StockPage first, co_await stock_at(borders_.front()));
    for (const StoredBucket& bucket : first.buckets()) {
      for (const StoredClass& stored : bucket.classes()) highest_[{bucket.bucket(), stored.name()}] = byte_us_of(stored);
    }
    for (std::size_t period = 0; period + 1 < borders_.size(); ++period) {
      if (borders_[period] * kHour > now_) break;
      CO_TRY(const StockPage end, co_await stock_at(borders_[period + 1]));
      stored_until_ = end.time_us();
      for (const StoredBucket& bucket : end.buckets()) add_stored(period, bucket);
    }
    co_return Result<void>();
  }

  // Sums may fall for a moment, by what came just before stock was taken: that is made good in the next period.
  void add_stored(std::size_t period, const StoredBucket& bucket) {
    if (!is_asked_for(bucket.tenant())) return;
    for (const StoredClass& stored : bucket.classes()) {
      unsigned __int128& highest = highest_[{bucket.bucket(), stored.name()}];
      const unsigned __int128 sum = std::max(highest, byte_us_of(stored));
      const unsigned __int128 used = sum - std::exchange(highest, sum);
      if (used == 0 && stored.objects() == 0 && stored.bytes() == 0) continue;
      UsedClass& added = use(period, bucket.bucket(), bucket.tenant(), bucket.name()).classes.emplace_back();
      added.name = stored.name();
      added.byte_us = used;
      added.bytes = stored.bytes();
      added.objects = stored.objects();
      if (stored.has_upload_bytes()) added.upload_bytes = stored.upload_bytes();
    }
  }

  Report finish() {
    Report out;
    out.stored_until = stored_until_;
    for (auto& [key, made] : uses_) {
      const std::size_t period = std::get<0>(key);
      made.begins = borders_[period] * kHour;
      made.ends = borders_[period + 1] * kHour;
      made.bucket = names_[made.traffic.bucket()];
      if (question_.bucket.empty() || made.bucket == question_.bucket) out.uses.push_back(std::move(made));
    }
    return out;
  }

  metadata::Metadata& metadata_;
  Books& books_;
  const Context ctx_;
  const ReportQuestion& question_;
  const WallMicros now_;
  std::vector<std::uint64_t> borders_;
  std::vector<std::uint64_t> taken_;              // hours at whose beginning stock was taken
  std::map<Key, BucketUse> uses_;
  std::map<std::uint64_t, std::string> names_;    // of buckets, also of some that are gone
  Sums highest_;                                  // up to where storage was charged
  WallMicros stored_until_ = 0;
};

}  // namespace

Result<std::vector<std::uint64_t>> borders(const ReportQuestion& question) {
  const std::uint64_t end = question.to / kHour + (question.to % kHour != 0 ? 1 : 0);
  std::vector<std::uint64_t> out = {question.from / kHour};
  if (end <= out.front()) return Error(Errc::invalid, "the end time must be after the start time");
  while (out.back() < end) {
    if (out.size() > kPeriodsMax) {
      return Error(Errc::invalid, "more than 750 periods requested; use longer periods or a shorter time range");
    }
    out.push_back(std::min(next_border(out.back(), question.by), end));
  }
  return out;
}

task<Result<Report>> report(metadata::Metadata& metadata, Books& books, Context ctx, ReportQuestion question, WallMicros now) {
  Making making(metadata, books, ctx, question, now);
  co_return co_await making.make();
}

}  // namespace gabion::gateway::usage
