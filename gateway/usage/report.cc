#include "gateway/usage/report.h"

#include <algorithm>

#include "common/calendar.h"
#include "gateway/usage/lost_clusters.h"
#include "gateway/usage/meter.h"
#include "gateway/usage/stock.h"

namespace gabion::gateway::usage {
namespace {

constexpr std::size_t kPeriodsMax = 750;  // the hours of a month
constexpr std::uint64_t kHoursOfDay = 24;
constexpr std::size_t kPagesAtOnce = 1000;

std::uint64_t next_border(std::uint64_t hour, Span by) {
  if (by == Span::hour) return hour + 1;
  if (by == Span::day) return (hour / kHoursOfDay + 1) * kHoursOfDay;
  return beginning_of_next_month(hour * kHour) / kHour;
}

void name_bucket(BucketUse& use, std::string_view record_name) {
  if (!record_name.empty()) use.bucket = record_name.substr(record_name.rfind(':') + 1);
}

std::vector<UsedClass> used_between(const StoredBucket& before, const StoredBucket& after) {
  std::vector<UsedClass> out;
  for (const StoredClass& stored : after.classes()) {
    const unsigned __int128 sum = byte_us_of(stored);
    const unsigned __int128 used = sum - std::min(sum, byte_us_of(class_in(before, stored.name())));
    if (used == 0 && stored.objects() == 0 && stored.bytes() == 0) continue;
    out.push_back({stored.name(), used, stored.bytes(), stored.objects(), {}});
    if (stored.has_upload_bytes()) out.back().upload_bytes = stored.upload_bytes();
  }
  return out;
}

}  // namespace

Result<std::vector<std::uint64_t>> borders(const ReportQuestion& question) {
  if (question.to < question.from || (question.to == question.from && question.to % kHour == 0)) {
    return Error(Errc::invalid, "the end time must be after the start time");
  }
  const std::uint64_t end = question.to / kHour;
  std::vector<std::uint64_t> out = {question.from / kHour};
  while (out.back() < end) {
    if (out.size() > kPeriodsMax) {
      return Error(Errc::invalid, "more than 750 periods requested; use longer periods or a shorter time range");
    }
    out.push_back(std::min(next_border(out.back(), question.by), end));
  }
  return out;
}

task<Result<std::vector<BucketUse>>> Reporter::period(std::uint64_t first_hour, std::uint64_t end_hour) {
  Uses uses;
  CO_CHECK(co_await add_traffic_of(first_hour, end_hour, uses));
  if (first_hour * kHour <= now_) {
    CO_TRY(const StockPage before, co_await stock_with_lost(first_hour));
    CO_TRY(const StockPage after, co_await stock_with_lost(end_hour));
    stored_until_ = after.time_us();
    for (const StoredBucket& bucket : after.buckets()) {
      const StoredBucket& earlier = bucket_in(before, bucket.bucket());
      std::vector<UsedClass> used = used_between(earlier, bucket);
      if (used.empty()) continue;
      BucketUse& use = uses[{bucket.tenant(), bucket.bucket()}];
      use.classes = std::move(used);
      name_bucket(use, bucket.name().empty() ? earlier.name() : bucket.name());
    }
  }
  std::vector<BucketUse> out;
  for (auto& [key, use] : uses) {
    if (!question_.bucket.empty() && use.bucket != question_.bucket) continue;
    use.begins = first_hour * kHour;
    use.ends = end_hour * kHour;
    use.traffic.set_tenant(key.first);
    use.traffic.set_bucket(key.second);
    out.push_back(std::move(use));
  }
  co_return out;
}

task<Result<void>> Reporter::add_traffic_of(std::uint64_t first_hour, std::uint64_t end_hour, Uses& uses) {
  for (std::string after = traffic_pages(first_hour);;) {
    CO_TRY(const auto names, co_await books_.list(ctx_, after, traffic_pages(end_hour), kPagesAtOnce));
    for (const std::string& name : names) {
      CO_TRY(const std::string content, co_await books_.read(ctx_, name));
      TrafficPage page;
      if (!page.ParseFromString(content)) co_return Error(Errc::corrupt, name + " of the usage ledger is damaged");
      for (const BucketTraffic& traffic : page.buckets()) {
        if (!is_asked_for(traffic.tenant())) continue;
        BucketUse& use = uses[{traffic.tenant(), traffic.bucket()}];
        add_traffic(use.traffic, traffic);
        name_bucket(use, traffic.name());
      }
    }
    if (names.size() < kPagesAtOnce) co_return Result<void>();
    after = names.back();
  }
}

void Reporter::drop_other_tenants(StockPage& page) const {
  if (question_.tenant.empty()) return;
  google::protobuf::RepeatedPtrField<StoredBucket> kept;
  for (StoredBucket& bucket : *page.mutable_buckets()) {
    if (is_asked_for(bucket.tenant())) *kept.Add() = std::move(bucket);
  }
  page.mutable_buckets()->Swap(&kept);
}

// Valid until two later hours have been read.
task<Result<const StockPage*>> Reporter::recorded_stock(std::uint64_t hour) {
  if (!recorded_.contains(hour)) {
    CO_TRY(StockPage page, co_await read_stock(books_, ctx_, hour));
    drop_other_tenants(page);
    if (recorded_.size() > 1) recorded_.erase(recorded_.begin());
    recorded_.emplace(hour, std::move(page));
  }
  co_return &recorded_.at(hour);
}

// nullptr: keys are just going from one group to another.
task<Result<const StockPage*>> Reporter::present_stock() {
  if (!present_) {
    present_ = co_await take_stock(metadata_, ctx_, now_);
    if (*present_) drop_other_tenants(**present_);
  }
  if (*present_) co_return &**present_;
  if (present_->error().code != Errc::conflict) co_return present_->error();
  co_return static_cast<const StockPage*>(nullptr);
}

task<Result<StockPage>> Reporter::stock_with_lost(std::uint64_t border) {
  if (!lost_) {
    CO_TRY(lost_, co_await read_lost_stock(books_, ctx_));
    for (StockPage& last : *lost_) drop_other_tenants(last);
  }
  CO_TRY(StockPage page, co_await stock_at(border));
  add_lost_stock(*lost_, border * kHour, page);
  co_return page;
}

// Before the first page, nothing was counted.
task<Result<StockPage>> Reporter::stock_at(std::uint64_t border) {
  if (border * kHour > now_) {
    CO_TRY(const StockPage* const present, co_await present_stock());
    if (present != nullptr) co_return *present;
  }
  if (!taken_) {
    CO_TRY(taken_, co_await stock_hours(books_, ctx_, now_ / kHour + 1));
  }
  if (taken_->empty()) co_return StockPage();
  const auto next = std::ranges::upper_bound(*taken_, border);
  const std::uint64_t hour = next == taken_->begin() ? taken_->front() : *(next - 1);
  CO_TRY(const StockPage* const earlier, co_await recorded_stock(hour));
  if (hour >= border) co_return *earlier;
  auto reading = next != taken_->end() ? recorded_stock(*next) : present_stock();
  CO_TRY(const StockPage* const later, co_await std::move(reading));
  if (later != nullptr) co_return stock_between(*earlier, *later, border * kHour);
  co_return carried_forward(*earlier, std::max(hour, std::min({border, earlier->holds_until_hour(), now_ / kHour})) * kHour);
}

}  // namespace gabion::gateway::usage
