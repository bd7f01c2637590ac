#include "gateway/usage/bookkeeper.h"

#include "common/calendar.h"
#include "gateway/usage/closing.h"
#include "gateway/usage/stock.h"

namespace gabion::gateway::usage {
namespace {

// The page of every sixth hour is written, and so that of each day and month. Others are left out while they follow from the one
// before, so that idle drives can spin down.
constexpr std::uint64_t kHoursPerStockPage = 6;
constexpr Duration kPatience = std::chrono::seconds(10);
constexpr Duration kLastPatience = std::chrono::seconds(2);  // when the node stops, and perhaps its cluster with it

}  // namespace

Bookkeeper::Bookkeeper(Options options)
    : Periodic(*options.clock, {"usage", "cannot save usage yet; keeping it in memory", options.interval}),
      options_(std::move(options)), books_(*options_.metadata, *options_.data),
      traffic_(books_, *options_.meter, options_.source) {}

task<void> Bookkeeper::stop() {
  co_await Periodic::stop();
  options_.meter->close_sheets();
  note_outcome(co_await run_once({.deadline = options_.clock->now() + kLastPatience, .priority = Priority::background}));
}

task<Result<void>> Bookkeeper::step(Context ctx) {
  ctx.deadline = options_.clock->now() + kPatience;
  const auto done = co_await run_once(ctx);
  // The meter's hour and the stock change on the hour, and not up to an interval later.
  const std::chrono::microseconds left(kHour - options_.clock->wall() % kHour);
  if (left > options_.interval) co_return done;
  co_await sleep_unless_stopped(left);
  if (stopping()) co_return done;
  ctx.deadline = options_.clock->now() + kPatience;
  co_return co_await run_once(ctx);
}

task<void> Bookkeeper::settle() {
  Context ctx;
  ctx.deadline = options_.clock->now() + kPatience;
  const auto written = co_await write_traffic(ctx);
  if (!written) note_outcome(written);
}

task<Result<void>> Bookkeeper::run_once(Context ctx) {
  const WallMicros month = beginning_of_month(options_.clock->wall());
  const auto traffic = co_await write_traffic(ctx);
  CO_CHECK(co_await take_stock_once(ctx));
  if (!traffic || month == settled_month_) co_return traffic;
  CO_CHECK(co_await note_settled(books_, ctx, options_.node, month));
  settled_month_ = month;
  co_return traffic;
}

task<Result<void>> Bookkeeper::write_traffic(Context ctx) {
  const auto self = std::make_shared<Waiter>();
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(self);
    if (!std::exchange(writing_, true)) self->woken.set();
  }
  co_await self->woken.wait();
  if (self->written) co_return *self->written;
  // Taken before the meter is read: who comes later may not be on these pages.
  std::vector<std::shared_ptr<Waiter>> served;
  {
    const std::lock_guard lock(mutex_);
    served.swap(waiting_);
  }
  options_.meter->set_hour(options_.clock->wall() / kHour);
  const auto written = co_await traffic_.write(ctx);
  for (const auto& waiter : served) {
    waiter->written.emplace(written);
    waiter->woken.set();
  }
  const std::lock_guard lock(mutex_);
  writing_ = !waiting_.empty();
  if (writing_) waiting_.back()->woken.set();  // it has the most time left
  co_return written;
}

// Empty if it cannot be read, which must not keep later pages from being written.
task<StockPage> Bookkeeper::stock_before(Context ctx, std::uint64_t hour) {
  if (last_stock_.time_us() + kHour == hour * kHour) co_return last_stock_;
  const auto hours = co_await stock_hours(books_, ctx, hour);
  if (!hours || hours->empty()) co_return StockPage();
  auto page = co_await read_stock(books_, ctx, hours->back());
  co_return page ? *std::move(page) : StockPage();
}

task<Result<void>> Bookkeeper::take_stock_once(Context ctx) {
  const std::uint64_t hour = options_.clock->wall() / kHour;
  if (hour == stock_taken_ || !options_.leads()) co_return Result<void>();
  CO_TRY(const std::uint64_t taken, co_await books_.sequence_of(ctx, stock_page(hour)));
  if (taken == 0) {
    CO_TRY(StockPage page, co_await take_stock(*options_.metadata, ctx, hour * kHour));
    for (StoredBucket& bucket : *page.mutable_buckets()) {
      for (StoredClass& stored : *bucket.mutable_classes()) stored.clear_upload_bytes();
    }
    const StockPage before = co_await stock_before(ctx, hour);
    raise_to(before, page);
    page.set_holds_until_hour(hour - hour % kHoursPerStockPage + kHoursPerStockPage - 1);
    const bool follows = last_stock_.time_us() + kHour == page.time_us() &&
                         carried_forward(last_stock_, page.time_us()).SerializeAsString() == page.SerializeAsString();
    Result<std::uint64_t> written = 0;
    if (!follows) written = co_await books_.write(ctx, stock_page(hour), page.SerializeAsString(), 0);
    if (!written && written.error().code != Errc::conflict) co_return written.error();
    if (written) last_stock_ = page;
  }
  stock_taken_ = hour;
  co_return Result<void>();
}

}  // namespace gabion::gateway::usage
