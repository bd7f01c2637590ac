// LogCarrier brings access logs to where they are to go: the pages that all gateways wrote about a bucket in a period become
// one object, or several when they are large. Every node has one; one of them works. A page is removed when it has been
// delivered. Should a node die between the two, the next one writes the same object again, under the same name. Everything
// handed in outlives it.
#pragma once

#include <string>
#include <vector>

#include "common/periodic.h"
#include "common/metrics.h"
#include "gateway/reports/deliver.h"
#include "gateway/reports/progress.pb.h"
#include "gateway/upkeep/claims.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::reports {

// Where the log of a bucket goes.
struct LogObject {
  const LogPage& page;  // any of those in it
  std::string_view region;
  WallMicros period = 0;     // its beginning
  WallMicros delivered = 0;  // its end
  std::string_view unique;
};
std::string log_key(const LogObject& object);

class LogCarrier final : public Periodic {
 public:
  struct CarrierOptions {
    std::uint32_t node = 0;
    std::string region;
    WallMicros period = 0;  // that of the AccessLog
  };
  LogCarrier(usage::Books& books, metadata::Metadata& metadata, Clock& clock, Deliver deliver, CarrierOptions options);

  void add_to(MetricsRegistry& registry) const;
  // What start() does now and then.
  task<Result<void>> carry(Context ctx);

 private:
  task<Result<void>> step(Context ctx) override { return carry(ctx); }
  task<Result<void>> carry_all(Context ctx, const std::string& end);
  task<Result<std::size_t>> carry_some(Context ctx, std::vector<std::string> names);
  task<Result<void>> record_loss(Context ctx, std::string page_name);

  usage::Books& books_;
  Clock& clock_;
  const Deliver deliver_;
  const CarrierOptions options_;
  // On the executor of start().
  upkeep::Claims claims_;
  upkeep::Post post_;
  Counter delivered_, dropped_;
};

}  // namespace gabion::gateway::reports
