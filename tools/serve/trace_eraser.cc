#include "tools/serve/trace_eraser.h"

#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr Duration kTracesInterval = std::chrono::seconds(1);

}  // namespace

TraceEraser::TraceEraser(NodeId self, gateway::data::KeyStore& keys, Clock& clock, HasReached has_reached, Rewrite rewrite)
    : self_(self),
      keys_(keys),
      has_reached_(std::move(has_reached)),
      rewrite_(std::move(rewrite)),
      background_(clock, kTracesInterval) {}

void TraceEraser::start(const Executor& executor) {
  background_.start(executor, [this] { return cycle(); });
}

task<void> TraceEraser::cycle() {
  const auto known = keys_.known();
  const auto clean = known->clean.find(self_);
  if (known->erased <= (clean == known->clean.end() ? 0 : clean->second)) co_return;
  if (!has_reached_(known->erased)) co_return;
  const auto erased = co_await erase(known->erased);
  if (!erased) LOG(warn, "keys", "traces of destroyed keys are removed later", field("error", erased.error().message));
}

task<Result<void>> TraceEraser::erase(std::uint64_t revision) {
  CO_CHECK(co_await rewrite_());
  LOG(info, "keys", "nothing is left of destroyed keys in this node's metadata");
  co_return co_await keys_.write(Context{}, gateway::data::clean_record(self_), std::to_string(revision));
}

}  // namespace gabion::serve
