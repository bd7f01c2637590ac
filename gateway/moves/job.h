// Job is one run of a move on one gateway: the calls with which it acts in both disks. It belongs to one thread, and everything
// that it is given must outlive it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/files/files.h"
#include "gateway/moves/moves.pb.h"

namespace gabion::gateway::moves {

using objects::Entry;
using objects::Failure;
using objects::Outcome;

// Called between the steps. The run ends when it fails.
using Heartbeat = std::function<task<Result<void>>()>;

Requester requester_of(const objects::Call& call);

// Stands for the request that began the move, whose connection may be gone.
class MoveCall final : public objects::Call {
 public:
  MoveCall(const Requester& requester, const Heartbeat& heartbeat)
      : Call(Context()), requester_(requester), heartbeat_(heartbeat) {}

  task<Outcome<>> open(const objects::Layer& layer, const DiskName& disk);

  objects::Transport transport() const override;
  objects::Summary summary() const override;
  objects::AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  task<Result<void>> keep_alive() const override { return heartbeat_(); }

 private:
  const Requester& requester_;
  const Heartbeat& heartbeat_;
};

struct Job {
  Job(const objects::Layer& of, Record& move, const Heartbeat& heartbeat)
      : layer(of), record(move), source(move.requester(), heartbeat), target(move.requester(), heartbeat) {}

  task<Outcome<>> open();
  // Absent if there is none.
  task<Outcome<std::optional<Entry>>> find(const objects::Call& disk, objects::NodeRef ref) const;
  // The versions and deletions of the file's node at its path, the newest first. For a caller that may not list versions, only
  // the current one.
  task<Outcome<std::vector<Entry>>> history(const objects::Call& disk, const Entry& file) const;
  // Whether the requester may do this to a file or version of the source.
  bool allows(std::string_view action, const Entry& entry) const;
  // Whether the step may succeed later without anybody's help. It may also have taken place.
  bool is_transient(const Failure& failure) const;
  // The id that a node of the source gets under this name in a folder of the target. It is the same in every run, which so
  // recognizes what earlier ones have made.
  std::string new_node(const std::string& node, const std::string& folder, const std::string& name) const;

  const objects::Layer& layer;
  Record& record;
  MoveCall source, target;
};

}  // namespace gabion::gateway::moves
