#include "maintenance/backup/restore/usage_history.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/text.h"
#include "gateway/usage/closing.h"
#include "gateway/usage/lost_clusters.h"
#include "gateway/usage/stock_sums.h"
#include "maintenance/backup/backup.pb.h"
#include "maintenance/backup/restore/pass.h"
#include "maintenance/backup/restore/window.h"

namespace gabion::backup::restore {
namespace {

using gateway::usage::kHour;
using gateway::usage::StockPage;

template <class Page>
std::string with_lost_ids(Page page) {
  for (auto& bucket : *page.mutable_buckets()) {
    if (bucket.bucket() != 0) bucket.set_bucket(bucket.bucket() + gateway::usage::kLostBucketOffset);
  }
  return page.SerializeAsString();
}

template <class Page>
Result<std::string> renumber_page(const std::string& content) {
  Page page;
  if (!page.ParseFromString(content)) return Error(Errc::corrupt, "cannot decode the page");
  return with_lost_ids(std::move(page));
}

Result<std::string> as_restored(std::string_view name, std::string content) {
  if (name.starts_with("traffic/")) return renumber_page<gateway::usage::TrafficPage>(content);
  if (name.starts_with("stock/") || name.starts_with("lost/")) return renumber_page<StockPage>(content);
  return content;
}

class UsageCopy {
 public:
  UsageCopy(const Services& services, Tracker& tracker, const Source& source)
      : services_(services),
        tracker_(tracker),
        books_(services.metadata, services.data),
        pass_(services, tracker, source, *source.usage),
        window_(services, tracker),
        now_(services.clock.wall()) {}

  task<Result<void>> run() {
    auto fed = co_await copy_pages();
    CO_CHECK(co_await window_.close(std::move(fed)));
    co_return co_await gateway::usage::note_history_loaded(books_, services_.soon());
  }

 private:
  bool is_wanted(std::string_view name) const;
  task<Result<StockPage>> read_last_stock_page();
  task<Result<void>> erase_own_stock(std::uint64_t last_hour);
  task<Result<void>> end_old_storage();
  task<Result<void>> copy_pages();
  task<Result<Yield>> copy_page(repository::Entry entry);
  task<Result<void>> write_page(std::string name, std::string content);

  const Services& services_;
  Tracker& tracker_;
  gateway::usage::Books books_;
  Pass pass_;
  Window window_;
  const WallMicros now_;
};

// The old nodes have nothing more to settle. A page of a future hour, left by a wrong clock, would hide this cluster's storage.
bool UsageCopy::is_wanted(std::string_view name) const {
  if (name.starts_with("stock/")) return gateway::usage::hour_of_page(name) <= now_ / kHour;
  return !name.starts_with("settled/");
}

// Empty if it is damaged, which copy_page() reports.
task<Result<StockPage>> UsageCopy::read_last_stock_page() {
  CO_CHECK(co_await pass_.open("stock/", "", false));
  std::optional<repository::Entry> last;
  for (;;) {
    CO_TRY(auto entry, co_await pass_.next());
    if (!entry) break;
    if (is_wanted(entry->key)) last = std::move(entry);
  }
  pass_.take_damage();
  StockPage page;
  if (!last) co_return page;
  const auto content = co_await pass_.read(*std::move(last));
  if (!content && is_passing(content.error())) co_return content.error();
  if (!content || !page.ParseFromString(*content)) page.Clear();
  co_return page;
}

// This cluster may have waited, empty, beside the old one.
task<Result<void>> UsageCopy::erase_own_stock(std::uint64_t last_hour) {
  constexpr std::size_t kErasedAtOnce = 500;
  for (;;) {
    CO_TRY(auto names,
           co_await books_.list(services_.soon(), "stock/", gateway::usage::stock_page(last_hour + 1), kErasedAtOnce));
    if (names.empty()) co_return Result<void>();
    CO_CHECK(co_await books_.erase(services_.soon(), std::move(names)));
  }
}

// The old buckets count until the backup's last pass, and the new ones from the moment that each version was loaded.
task<Result<void>> UsageCopy::end_old_storage() {
  CO_TRY(const StockPage recorded, co_await read_last_stock_page());
  BucketCursor cursor;
  StockPage last;
  const bool has_stock = cursor.ParseFromString(pass_.saved().cursor) && last.ParseFromString(cursor.stock());
  if (!has_stock || last.time_us() < recorded.time_us()) last = recorded;
  if (last.time_us() == 0) co_return Result<void>();
  gateway::usage::raise_to(recorded, last);
  const std::uint64_t hour = std::min<WallMicros>(last.time_us(), now_) / kHour;
  if (!tracker_.progress().repeats()) CO_CHECK(co_await erase_own_stock(hour));
  // A report derives a missing page from the next one, which would be this cluster's.
  if (recorded.time_us() < hour * kHour) {
    StockPage of_hour = gateway::usage::stock_between(recorded, last, hour * kHour);
    CO_CHECK(co_await write_page(gateway::usage::stock_page(hour), with_lost_ids(std::move(of_hour))));
  }
  for (gateway::usage::StoredBucket& bucket : *last.mutable_buckets()) {
    for (gateway::usage::StoredClass& stored : *bucket.mutable_classes()) {
      stored.clear_bytes();
      stored.clear_objects();
      stored.clear_upload_bytes();
    }
  }
  std::string name = gateway::usage::lost_page(last.time_us());
  co_return co_await write_page(std::move(name), with_lost_ids(std::move(last)));
}

task<Result<void>> UsageCopy::copy_pages() {
  if (tracker_.progress().after().empty()) CO_CHECK(co_await end_old_storage());
  CO_CHECK(co_await pass_.open("", tracker_.progress().after(), true));
  for (;;) {
    CO_TRY(auto entry, co_await pass_.next());
    window_.carry(pass_.take_damage());
    if (!entry) co_return Result<void>();
    if (!is_wanted(entry->key)) continue;
    std::string name = entry->key;
    const std::uint64_t size = entry->row.version().size();
    CO_CHECK(co_await window_.add(std::move(name), size, copy_page(*std::move(entry))));
  }
}

task<Result<Yield>> UsageCopy::copy_page(repository::Entry entry) {
  Yield yield;
  if (!pass_.admits(entry, yield)) co_return yield;
  auto content = co_await pass_.read(entry);
  if (content) content = as_restored(entry.key, *std::move(content));
  if (!content && is_passing(content.error())) co_return content.error();
  if (content) {
    CO_CHECK(co_await write_page(entry.key, *std::move(content)));
  } else {
    pass_.fail(entry, content.error().message, yield);
  }
  co_return yield;
}

task<Result<void>> UsageCopy::write_page(std::string name, std::string content) {
  CO_TRY(const std::uint64_t sequence, co_await books_.sequence_of(services_.soon(), name));
  // The price list of the present month is the one with which a node has last started.
  if (sequence != 0 && name == "prices/" + iso_date(now_).substr(0, std::string_view("2026-12").size())) co_return Result<void>();
  const auto written = co_await books_.write(services_.soon(), std::move(name), std::move(content), sequence);
  if (!written) co_return written.error().code == Errc::conflict ? written.error().as(Errc::unavailable) : written.error();
  co_return Result<void>();
}

}  // namespace

task<Result<void>> announce_usage(const Services& services) {
  gateway::usage::Books books(services.metadata, services.data);
  co_return co_await gateway::usage::note_history_missing(books, services.soon(), services.clock.wall());
}

task<Result<void>> restore_usage(const Services& services, Tracker& tracker, const Source& source) {
  if (!source.usage) {
    Yield failure;
    failure.fail("", "", "the usage history is no longer in the repository");
    tracker.count(std::move(failure));
    co_return Result<void>();
  }
  UsageCopy copy(services, tracker, source);
  co_return co_await copy.run();
}

}  // namespace gabion::backup::restore
