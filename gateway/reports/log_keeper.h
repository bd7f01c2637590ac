// LogKeeper writes down every few seconds what one gateway has logged for the access logs of buckets: a power cut loses no more
// than that. A page has the lines of one bucket and says where they are to go, so it is delivered whatever becomes of the
// bucket. Everything handed in outlives it.
#pragma once

#include <string>
#include <vector>

#include "common/periodic.h"
#include "gateway/objects/access_log.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::reports {

// "log/PERIOD/BUCKET/SOURCE/NUMBER": the period by its first second, so that names are in the order of time.
std::string log_page_name(WallMicros period, metadata::BucketId bucket, std::string_view source, std::uint64_t number);
// What the names of all later periods come after.
std::string log_pages_from(WallMicros period);

class LogKeeper final : public Periodic {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(5);

  // `source` names this run of this node.
  LogKeeper(objects::AccessLog& log, usage::Books& books, metadata::Metadata& metadata, Clock& clock, std::string source);

  void start(const Executor& executor) override;
  task<void> stop() override;  // once no request is under way any more
  // What start() does every few seconds.
  task<Result<void>> write(Context ctx);

 private:
  struct Waiting {
    objects::LoggedRequests requests;
    std::uint64_t number = 0;
  };
  task<Result<void>> step(Context ctx) override;
  task<Result<void>> write_page(Context ctx, const Waiting& waiting);

  objects::AccessLog& log_;
  usage::Books& books_;
  metadata::Metadata& metadata_;
  Clock& clock_;
  const std::string source_;
  std::uint64_t pages_ = 0;
  std::vector<Waiting> waiting_;  // to be written
};

}  // namespace gabion::gateway::reports
