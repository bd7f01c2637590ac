#include "server/cluster/mark_witnesses.h"

#include <fmt/format.h>

#include "common/crypto/crc.h"
#include "common/log.h"

namespace gabion::serve {

void MarkWitnesses::start(const Executor& executor, const std::vector<NodeId>& others) {
  {
    const std::lock_guard lock(mutex_);
    unanswered_.insert(others.begin(), others.end());
  }
  for (const NodeId node : others) spawn(executor, gate_, "ask for this node's mark", ask(node));
}

task<void> MarkWitnesses::stop() {
  stopping_.set();
  co_await gate_.close();
  const std::lock_guard lock(mutex_);
  unanswered_.clear();
}

task<void> MarkWitnesses::ask(NodeId node) {
  constexpr Duration kAnswerTime = std::chrono::milliseconds(500), kPause = std::chrono::milliseconds(100);
  for (; !stopping_; co_await stopping_.sleep(clock_, kPause)) {
    rpc::Channel* const channel = port_.find(node);
    if (channel == nullptr) continue;
    Context ctx;
    ctx.deadline = clock_.now() + kAnswerTime;
    const auto reply = co_await channel->call(ctx, rpc::Method::run_mark, {}, {});
    if (!reply) continue;
    gateway::data::WitnessedMark seen;
    hear(node, seen.ParseFromString(reply->header) ? seen.written() : 0);
    co_return;
  }
}

void MarkWitnesses::hear(NodeId node, std::uint64_t written) {
  const std::lock_guard lock(mutex_);
  unanswered_.erase(node);
  if (written <= own_.count()) return;
  const std::string code = fmt::format("{:08x}", crc32c(0, as_bytes(fmt::format("{} {}", own_.token(), written))));
  is_accepted_ = is_accepted_ || accepted_ == code;
  if (is_accepted_ || !advice_.empty()) return;
  code_ = code;
  advice_ = fmt::format(
      "{} has seen a later state of this node, so it was put back. Until it has caught up, it helps to elect "
      "a leader only while all metadata nodes are up. If one is lost for good, read "
      "docs/operate/snapshots.md and start this node with --accept-older-metadata {}",
      to_string(node), code);
  LOG(warn, "serve", advice_);
}

void MarkWitnesses::doubt(const std::string& remedy) {
  const std::lock_guard lock(mutex_);
  doubt_ =
      "This node lacks a copy of its metadata, so it helps to elect a leader only while all metadata nodes are up: " + remedy;
}

bool MarkWitnesses::is_confirmed_by(NodeId node) const {
  const std::lock_guard lock(mutex_);
  return is_accepted_ || (advice_.empty() && doubt_.empty() && !unanswered_.contains(node));
}

std::string MarkWitnesses::advice() const {
  const std::lock_guard lock(mutex_);
  if (is_accepted_) return {};
  return advice_.empty() ? doubt_ : advice_;
}

std::string MarkWitnesses::override_code() const {
  const std::lock_guard lock(mutex_);
  return is_accepted_ ? std::string() : code_;
}

}  // namespace gabion::serve
