// Meter counts what clients do, by bucket and hour: each request once, when it is over. Who reads its sheets from time to time
// writes them down (traffic_book.h).
//
// count() is thread-safe; all else is for one task at a time. Each thread finds its lines in a place of its own, as far as there
// are enough, so that requests do not wait for each other.
#pragma once

#include <array>
#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "gateway/usage/pages.pb.h"
#include "gateway/usage/sheets.h"

namespace gabion::gateway::usage {

// As price lists tell requests apart: https://aws.amazon.com/s3/pricing/, "Requests & data retrievals".
enum class RequestKind : std::uint8_t { free, read, write, erase };

struct CountedRequest {
  std::string_view tenant;   // who pays: of a bucket its owner
  std::uint64_t bucket = 0;  // 0: it is about none
  std::string_view name;     // of the bucket
  RequestKind kind = RequestKind::free;
  std::uint64_t bytes_in = 0, bytes_out = 0;  // of the bodies
};

class Meter {
 public:
  // What is on one sheet.
  struct Tally {
    Sheet* sheet = nullptr;
    std::string page;
    TrafficPage content;
    bool closed = false;  // nothing more will be
  };

  // Before anything is counted. Without it, or when it is full, sheets end with the process.
  void keep_in(std::unique_ptr<SheetMemory> memory);
  void count(const CountedRequest& request);
  // What is counted from now on belongs to this hour.
  void set_hour(std::uint64_t hour);
  // What is counted from now on is on other sheets.
  void close_sheets();
  // All sheets in use, once there is an hour. Those without a page get one of `source`.
  std::vector<Tally> read(std::string_view source);
  // A closed one is written down.
  void forget(const Tally& tally);
  // All that has been on this run's sheets, by tenant. Thread-safe.
  std::map<std::string, BucketTraffic> totals();

 private:
  static constexpr std::size_t kPlaces = 64;
  struct Lines {
    Sheet::Line*& of(const CountedRequest& request);
    std::unordered_map<std::uint64_t, Sheet::Line*> buckets;
    std::unordered_map<std::string, Sheet::Line*> tenants;  // requests outside of buckets
  };
  struct alignas(64) Place {
    std::mutex mutex;  // before mutex_
    Lines lines;
  };
  static std::size_t place_of_thread();
  Sheet::Line* find_line(const CountedRequest& request);
  void open_sheet();

  std::array<Place, kPlaces> places_;
  std::atomic<std::uint64_t> hour_{0};
  std::mutex mutex_;
  // Guarded by mutex_.
  std::unique_ptr<SheetMemory> memory_;
  std::deque<Sheet> own_;
  std::vector<Sheet*> free_, open_, closed_;
  Lines lines_;  // of the open sheets
  std::size_t pages_ = 0;
  std::map<std::string, BucketTraffic> forgotten_;  // by tenant
};

void add_traffic(BucketTraffic& sum, const BucketTraffic& added);

}  // namespace gabion::gateway::usage
