// AccessLog collects what access logs will say of the requests to one gateway, until somebody takes it and writes it down:
// gateway/reports does. A line is text as AWS writes it, for software that reads that. Thread-safe.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/LogFormat.html
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/disk/crash_buffer.h"
#include "common/metrics.h"
#include "gateway/objects/serving/recording.h"
#include "metadata/metadata.h"

namespace gabion::gateway::objects {

// Of one bucket, about requests of one period.
struct LoggedRequests {
  LoggedRequests() = default;
  metadata::BucketId bucket = 0;
  std::string name;       // as the metadata calls it
  std::string owner;
  WallMicros period = 0;  // its beginning
  std::string lines;
};

// Each day (UTC) is divided into periods of this length, so that none is of two days.
inline WallMicros beginning_of_period(WallMicros at, WallMicros period) { return at - at % 86'400'000'000 % period; }

class AccessLog {
 public:
  // What does not fit any more is lost, and counted. A tenant has half of what the others leave at most.
  static constexpr std::size_t kBytesMax = 32 * MiB;

  // `period`: how much time one log object is about.
  explicit AccessLog(WallMicros period) : period_(period) {}
  // `tell` is called, from any thread, when there is so much that it should be taken soon. Set before there are requests.
  void when_much(std::function<void()> tell) { tell_much_ = std::move(tell); }
  // Keeps a copy of the lines there, and adds those that a killed run has left. Called before there are requests.
  void keep_in(std::unique_ptr<CrashBuffer> buffer);

  void add(const metadata::Bucket& bucket, WallMicros at, std::string_view line);
  std::vector<LoggedRequests> take();
  // What was taken is durable. Comes before the next take().
  void release();
  const Counter& lost() const { return lost_; }

 private:
  const WallMicros period_;
  std::function<void()> tell_much_ = [] {};
  std::mutex mutex_;
  // Guarded by mutex_.
  std::unique_ptr<CrashBuffer> crash_buffer_;
  std::map<std::pair<metadata::BucketId, WallMicros>, LoggedRequests> requests_;
  std::size_t bytes_ = 0;
  std::map<std::string, std::size_t> bytes_of_;  // by owner
  Counter lost_;
};

// One line. Views; what is empty is unknown, or does not apply.
struct AccessLine {
  AccessLine() = default;
  std::string_view owner, bucket;
  WallMicros at = 0;
  std::string_view address, requester, request_id, operation, key;
  std::string request;  // "GET /photos/a HTTP/1.1"
  int status = 0;
  std::string_view error;
  std::uint64_t bytes_sent = 0;
  std::optional<std::uint64_t> object_size;
  std::optional<Duration> total, turnaround;
  std::string_view referer, user_agent, version, host_id, signature, cipher, authentication, host, tls_version;
  bool acl_required = false;

  std::string text() const;  // with the end of the line
};

// How long a request took.
struct RequestTimes {
  WallMicros began = 0;
  Duration total{}, turnaround{};
};
// Notes a request that is over with each bucket that it concerned and that has an access log.
void log_access(AccessLog& log, const Call& call, const Summary& summary, const Completion& completion,
                const RequestTimes& times);

}  // namespace gabion::gateway::objects
