#include "gateway/objects/rules/bound_conditions.h"

namespace gabion::gateway::objects {

Outcome<> bind_to_sequence(const Call& call, std::uint64_t sequence, metadata::Preconditions& conditions) {
  if (conditions.has_if_sequence() && conditions.if_sequence() != sequence) return Failure(s3::kPreconditionFailed);
  conditions.set_if_sequence(sequence);
  call.state.compares_sequence = true;
  return {};
}

Outcome<> decide_write_date(const Call& call, const metadata::Version* version, metadata::Preconditions& conditions) {
  if (!conditions.has_if_unmodified_since()) return {};
  if (version != nullptr && version->modified_us() / 1'000'000 > conditions.if_unmodified_since()) {
    return Failure(s3::kPreconditionFailed).with("Condition", "If-Unmodified-Since");
  }
  conditions.clear_if_unmodified_since();
  return bind_to_sequence(call, version != nullptr ? version->sequence() : 0, conditions);
}

}  // namespace gabion::gateway::objects
