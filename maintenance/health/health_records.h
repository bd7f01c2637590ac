// HealthRecords reads and writes the records of group 0 whose keys start with "health/" (health.proto), or with the folder
// of another background service. They are durable, and every node sees the same ones. It keeps a copy in memory and fetches only
// what changed. Thread-safe; `metadata` outlives it.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "maintenance/health/health.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

inline constexpr std::string_view kCensusRecord = "health/census";
inline constexpr std::string_view kClockRecord = "health/clock";
inline constexpr std::string_view kRunRecords = "health/run/";
inline constexpr std::string_view kLostRecords = "health/lost/";
inline constexpr std::string_view kLostOverflowRecord = "health/lost-overflow";
inline constexpr std::string_view kScrubRecords = "health/scrub/";
inline constexpr std::string_view kScrubPositionRecords = "health/scrub-position/";
inline constexpr std::string_view kIndexAlarmRecord = "health/block-index";

class HealthRecords {
 public:
  explicit HealthRecords(metadata::Metadata& metadata, std::string folder = "health/")
      : metadata_(metadata), folder_(std::move(folder)) {}

  template <class Message>
  struct Stored {
    std::string key;
    std::uint64_t revision = 0;
    Message value;
  };
  // The records whose keys start with `prefix`, ascending, with every change that was committed before the call.
  template <class Message>
  task<Result<std::vector<Stored<Message>>>> read(Context ctx, std::string prefix) {
    std::vector<Stored<Message>> out;
    bool intact = true;
    const auto add = [&](const metadata::Record& record) {
      Stored<Message>& stored = out.emplace_back();
      stored.key = record.key();
      stored.revision = record.revision();
      intact = stored.value.ParseFromString(record.value()) && intact;
    };
    CO_CHECK(co_await visit(ctx, prefix, add));
    if (!intact) co_return Error(Errc::corrupt, "a record under " + prefix + " cannot be decoded");
    co_return out;
  }
  task<Result<std::size_t>> count(Context ctx, std::string prefix);

  task<Result<void>> write(Context ctx, std::string key, std::string value);
  // conflict: the record has another revision by now (0: there is none).
  task<Result<void>> replace(Context ctx, std::string key, std::uint64_t revision, std::string value);
  // Does nothing when the record has another revision by now.
  task<Result<void>> erase(Context ctx, std::string key, std::uint64_t revision);

 private:
  using Visitor = std::function<void(const metadata::Record&)>;
  task<Result<void>> visit(Context ctx, std::string prefix, Visitor visitor);
  void apply(const metadata::RecordPage& page);  // with the lock held

  metadata::Metadata& metadata_;
  const std::string folder_;
  std::mutex mutex_;
  std::map<std::string, metadata::Record> records_;  // guarded by mutex_, as the next
  metadata::RecordPosition position_;
};

}  // namespace gabion::gateway::data
