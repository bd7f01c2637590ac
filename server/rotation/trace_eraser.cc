#include "server/rotation/trace_eraser.h"

#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr Duration kTracesInterval = std::chrono::seconds(1);

}  // namespace

TraceEraser::TraceEraser(NodeId self, gateway::data::KeyStore& keys, Clock& clock, HasReached has_reached, Rewrite rewrite,
                         Received received)
    : Periodic(clock, {"key-erasure", "cannot purge destroyed keys from the metadata, will retry", kTracesInterval}),
      self_(self),
      keys_(keys),
      has_reached_(std::move(has_reached)),
      rewrite_(std::move(rewrite)),
      received_(std::move(received)) {}

task<Result<void>> TraceEraser::step(Context) {
  const auto known = keys_.known();
  const auto noted = known->clean.find(self_);
  std::uint64_t clean = noted == known->clean.end() ? 0 : noted->second;
  if (const std::uint64_t received = received_(); received != noted_received_) {
    if (known->erased != 0) CO_CHECK(co_await keys_.write(Context{}, gateway::data::clean_record(self_), "0"));
    noted_received_ = received;
    clean = 0;
  }
  if (known->erased <= clean) co_return Result<void>();
  if (!has_reached_(known->erased)) co_return skipped();
  co_return co_await erase(clean, known->erased);
}

task<Result<void>> TraceEraser::erase(std::uint64_t clean, std::uint64_t revision) {
  CO_CHECK(co_await rewrite_(keys_.known()->manifests_erased_after(clean)));
  LOG(info, "keys", "purged destroyed keys from this node's metadata");
  co_return co_await keys_.write(Context{}, gateway::data::clean_record(self_), std::to_string(revision));
}

}  // namespace gabion::serve
