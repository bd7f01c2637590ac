// Listener follows the changes of Call::bucket from the moment of start(), whichever node makes them: those of one key in order,
// and around a split of the bucket's keys perhaps twice. It stores nothing in the cluster, and holds one page of entries at a
// time. For the task of a call that Buckets::open() has admitted; `layer` and `call` must outlive it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "gateway/objects/layer.h"

namespace gabion::gateway::objects {

class Listener {
 public:
  using Entries = std::vector<metadata::JournalEntry>;

  Listener(const Layer& layer, const Call& call);
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  ~Listener();

  using Heads = std::map<std::uint32_t, std::uint64_t>;  // the last sequence, by group
  // Where a subscription that is stored now begins.
  task<Outcome<Heads>> read_heads();

  task<Outcome<>> start();
  // Waits without an admission slot, also through a failure of the metadata. Empty if nothing came in time. Absent if the
  // listener cannot go on: the node is stopping, or the journal no longer has what was missed.
  task<std::optional<Entries>> next(Duration patience);

 private:
  struct State;
  task<Result<Entries>> read();
  task<Result<std::vector<std::uint32_t>>> read_groups();  // of the bucket
  task<Result<void>> add_new_groups(std::vector<std::uint32_t> groups);

  const Backend& backend_;
  const Call& call_;
  std::unique_ptr<State> state_;
};

}  // namespace gabion::gateway::objects
