// An audit log that keeps what it is told in memory, and fails when it is told to. One thread.
#pragma once

#include <string>
#include <vector>

#include "gateway/audit/trail.h"

namespace gabion::test {

class FakeTrail final : public gateway::audit::Trail {
 public:
  struct Kept {
    std::string type, source, tenant, principal, access_key, operation, bucket, owner, key, version, path, detail, error,
        user_agent;
    int status = 0;
    std::uint64_t bytes_in = 0, bytes_out = 0;
    bool durable = false;
    std::uint64_t count = 0;
  };

  bool is_strict() const override { return strict; }
  bool works() const override { return working; }
  void record(const gateway::audit::Event& event) override { kept.push_back(copy(event)); }
  task<Result<void>> record_durably(std::span<const gateway::audit::Event> events) override {
    for (const auto& event : events) {
      kept.push_back(copy(event));
      kept.back().durable = !breaks;
    }
    return answer();
  }

  bool strict = false;
  bool working = true;
  bool breaks = false;  // with the next record that must be durable
  std::vector<Kept> kept;

 private:
  static Kept copy(const gateway::audit::Event& event) {
    const auto text = [](std::string_view view) { return std::string(view); };
    return {text(event.type), text(event.source), text(event.tenant), text(event.principal), text(event.access_key),
            text(event.operation), text(event.bucket), text(event.owner), text(event.key), text(event.version),
            text(event.path), text(event.detail), text(event.error), text(event.user_agent), event.status, event.bytes_in,
            event.bytes_out, false, event.count};
  }
  task<Result<void>> answer() const {
    if (breaks) co_return Error(Errc::unavailable, "the audit log cannot be written");
    co_return Result<void>();
  }
};

}  // namespace gabion::test
