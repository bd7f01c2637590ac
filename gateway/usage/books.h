// Books are where usage is written down: pages, each an object in a bucket of the cluster's own, which no request can name and no
// tenant owns. So they survive what every object survives, they may grow without bound, and a page is written once whoever tries.
//
//   stock/HOUR                 what is stored at the beginning of an hour, of all buckets (StockPage)
//   traffic/HOUR/SOURCE/PAGE   what a gateway did for clients in an hour (TrafficPage)
//   settled/NODE               see closing.h
//   lost/TIME                  see lost_clusters.h
//
// An hour is a number since 1970, in ten digits, so that names are in the order of time.
// Thread-safe. The metadata and the data store must outlive it.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gateway/data/data_store.h"

namespace gabion::gateway::usage {

inline constexpr WallMicros kHour = 3'600'000'000;

std::string stock_page(std::uint64_t hour);
std::string traffic_page(std::uint64_t hour, std::string_view source, std::size_t page);
std::string traffic_pages(std::uint64_t hour);  // what the names of all of an hour begin with
std::uint64_t hour_of_page(std::string_view name);

class Books {
 public:
  // `name`: of the bucket, which begins with a '$', as in no name that a request may have. Its key has this name, too: no
  // tenant's.
  Books(metadata::Metadata& metadata, data::DataStore& data, std::string name = "$usage")
      : metadata_(metadata), data_(data), name_(std::move(name)) {}

  // Writes a page in the place of its version `sequence` (0: there is none), and gives the new one. conflict: it has another by
  // now. unknown_outcome: it may have been written, and still may be: sequence_of() tells.
  task<Result<std::uint64_t>> write(Context ctx, std::string name, std::string content, std::uint64_t sequence);
  task<Result<std::uint64_t>> sequence_of(Context ctx, std::string name);  // 0: there is no such page
  task<Result<std::string>> read(Context ctx, std::string name);           // not_found
  // The names between two, in order, neither of them among them; the first of them, where there are more than `limit`.
  task<Result<std::vector<std::string>>> list(Context ctx, std::string after, std::string before, std::size_t limit = SIZE_MAX);
  // At once, as far as one group of the metadata has them all.
  task<Result<void>> erase(Context ctx, std::vector<std::string> names);

 private:
  task<Result<metadata::BucketId>> find_bucket(Context ctx);  // not_found: nothing was ever written
  task<Result<metadata::BucketId>> make_bucket(Context ctx);

  metadata::Metadata& metadata_;
  data::DataStore& data_;
  const std::string name_;
  std::atomic<metadata::BucketId> bucket_{0};  // 0: not known yet
};

}  // namespace gabion::gateway::usage
