#include "maintenance/blocks/record_repairs.h"

#include "gateway/data/group_walk.h"

namespace gabion::gateway::data {

// A group ignores the intents of manifests that it does not have. A copy that commits after the first pass has reached its source
// reads the intents there. One that commits earlier is found by the second pass.
task<Result<void>> record_repairs(metadata::Metadata& metadata, std::function<Context()> context, metadata::AddRepairs repairs) {
  metadata::Command command;
  command.mutable_add_repairs()->Swap(&repairs);
  for (int pass = 0; pass < 2; ++pass) {
    GroupWalk groups(metadata);
    for (;;) {
      CO_TRY(const auto group, co_await groups.next(context()));
      if (!group) break;
      command.set_group(*group);
      CO_CHECK(co_await metadata.commit(context(), command));
    }
    if (!groups.several()) break;
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
