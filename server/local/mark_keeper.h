// MarkKeeper advances the run mark (cluster/run_marks.h) while the node stores data, and once more at its stop. It ends the
// process when the mark shows that the metadata has gone back, or that a copy of the node runs. For the background executor.
#pragma once

#include <array>

#include "server/local/node_base.h"

namespace gabion::serve {

class MarkKeeper final : public Periodic {
 public:
  explicit MarkKeeper(NodeBase& node);
  task<void> stop() override;

 private:
  task<Result<void>> step(Context) override;
  task<bool> has_stored_anything();
  task<Result<void>> advance_mark();

  NodeBase& node_;
  TimePoint due_;
  std::uint64_t progress_ = 0;
  // The commands of group 0 without the marks, which must not keep an idle cluster writing. A replica that lags makes it too low.
  std::array<std::int64_t, 2> earlier_{INT64_MIN, INT64_MIN};
  bool was_active_ = false;
};

}  // namespace gabion::serve
