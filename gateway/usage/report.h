// What tenants have used, from the books and from what is stored now.
//
// Storage is the difference between the sums at the two borders of a period. A border's sum does not depend on the question, so
// adjacent periods add up to the whole. What happened in the seconds until stock was taken is in the next period. Traffic lacks
// what gateways have not written down yet: see bookkeeper.h.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "gateway/usage/books.h"
#include "gateway/usage/pages.pb.h"

namespace gabion::gateway::usage {

enum class Span : std::uint8_t { hour, day, month };  // by UTC

struct ReportQuestion {
  ReportQuestion() = default;
  std::string tenant;               // empty: all
  std::string bucket;               // by its name, without the tenant's; empty: all
  WallMicros from = 0, to = 0;      // both are rounded down to the hour
  Span by = Span::month;
};

struct UsedClass {
  std::string name;                 // of the storage class; empty: STANDARD
  unsigned __int128 byte_us = 0;    // bytes times microseconds
  std::uint64_t bytes = 0, objects = 0;  // at the end of the period
  std::optional<std::uint64_t> upload_bytes;  // of `bytes`, those of unfinished uploads; only while the period lasts
};

struct BucketUse {
  WallMicros begins = 0, ends = 0;  // the period
  std::string bucket;               // without the tenant's name; empty: what is about no bucket
  std::vector<UsedClass> classes;
  BucketTraffic traffic;            // its `bucket` and `tenant` are set in any case
};

// The beginnings of all periods and the end of the last, in hours since 1970. invalid: there are too many.
Result<std::vector<std::uint64_t>> borders(const ReportQuestion& question);

// Makes a report one period at a time, so that its memory does not grow with their number. Used by one task at a time. The
// metadata and the books must outlive it.
class Reporter {
 public:
  Reporter(metadata::Metadata& metadata, Books& books, Context ctx, ReportQuestion question, WallMicros now)
      : metadata_(metadata), books_(books), ctx_(ctx), question_(std::move(question)), now_(now) {}

  // By tenant, then by the number of the bucket.
  task<Result<std::vector<BucketUse>>> period(std::uint64_t first_hour, std::uint64_t end_hour);
  // Up to when storage is in the last period that has begun.
  WallMicros stored_until() const { return stored_until_; }

 private:
  using Uses = std::map<std::pair<std::string, std::uint64_t>, BucketUse>;  // by tenant and bucket

  bool is_asked_for(const std::string& tenant) const { return question_.tenant.empty() || tenant == question_.tenant; }
  void drop_other_tenants(StockPage& page) const;
  task<Result<void>> add_traffic_of(std::uint64_t first_hour, std::uint64_t end_hour, Uses& uses);
  task<Result<const StockPage*>> recorded_stock(std::uint64_t hour);
  task<Result<const StockPage*>> present_stock();
  task<Result<StockPage>> stock_at(std::uint64_t border);
  task<Result<StockPage>> stock_with_lost(std::uint64_t border);

  metadata::Metadata& metadata_;
  Books& books_;
  const Context ctx_;
  const ReportQuestion question_;
  const WallMicros now_;
  std::optional<std::vector<std::uint64_t>> taken_;  // hours at whose beginning stock was taken
  std::map<std::uint64_t, StockPage> recorded_;      // the last two that were read, by hour
  std::optional<Result<StockPage>> present_;
  std::optional<std::vector<StockPage>> lost_;
  WallMicros stored_until_ = 0;
};

}  // namespace gabion::gateway::usage
