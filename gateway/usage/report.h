// What tenants have used, from the books and from what is stored now.
//
// Storage is the difference between what was summed up at the two ends of a period, so the periods add up to the whole, exactly:
// nothing is charged twice, or not at all, at their borders. What happened in the seconds until stock was taken is in the next
// period. Traffic lacks what gateways have not written down yet: see bookkeeper.h.
#pragma once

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
  WallMicros from = 0, to = 0;      // whole hours: from the one that `from` is in up to the one that `to` is in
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

struct Report {
  std::vector<BucketUse> uses;      // by period, then tenant, then bucket
  WallMicros stored_until = 0;      // up to when storage is in it
};

// The beginnings of all periods and the end of the last, in hours since 1970. invalid: there are too many.
Result<std::vector<std::uint64_t>> borders(const ReportQuestion& question);

task<Result<Report>> report(metadata::Metadata& metadata, Books& books, Context ctx, ReportQuestion question, WallMicros now);

}  // namespace gabion::gateway::usage
