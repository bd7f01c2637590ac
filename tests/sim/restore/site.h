// A simulated cluster for backups and restores. The Site is what outlives a crash: metadata groups and drives. Its one Process
// runs the real backup and restore services on them, and can die at any command.
#pragma once

#include <catch2/catch_test_macros.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/data/block_store.h"
#include "gateway/iam/accounts.h"
#include "maintenance/backup/restore/restores.h"
#include "maintenance/backup/supervisor.h"
#include "maintenance/remotes/remotes.h"
#include "tests/support/fakes/fake_shard_store.h"
#include "tests/support/fakes/memory_groups.h"

namespace gabion::test {

template <class T>
T must(sim::SimWorld& world, task<Result<T>> work) {
  Result<T> result = world.run(std::move(work));
  INFO((result ? std::string() : result.error().message));
  REQUIRE(result.has_value());
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

// A process's connection to the metadata.
class Wire final : public rpc::Handler {
 public:
  explicit Wire(MemoryGroups& groups) : groups_(groups) {}
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

  struct Death {
    std::uint64_t at_command = 0;
    bool after_effect = false;
  };
  std::optional<Death> death;
  std::uint64_t commands = 0;
  bool dead = false;

 private:
  MemoryGroups& groups_;
};

struct Site;

struct Process {
  explicit Process(Site& site);
  task<void> stop();

  Wire wire;
  GroupsGateway way;
  metadata::Metadata& metadata;
  gateway::data::KeyStore keys;
  gateway::data::MemoryBudget memory;
  gateway::data::BlockStore blocks;
  gateway::iam::Directory directory;
  gateway::iam::Accounts accounts;
  remotes::Remotes remotes;
  backup::Backups backups;
  Counter versions, bytes;
  backup::Supervisor supervisor;
  backup::restore::Restores restores;
};

// "bucket key version-id" -> everything that a client sees of the version.
using Ledger = std::map<std::string, std::string>;

struct Site {
  Site(sim::SimWorld& in, erasure::Profile shape);
  ~Site();

  // Nothing that the process does from here on reaches the metadata.
  void restart();
  Context soon() const;
  metadata::CommandResult commit(metadata::Command command);
  // Splits a range or rotates the default tenant's key.
  void disturb();
  // With `only_objects`, the current objects of that bucket, without what a restore in place gives them: ids and times.
  Ledger ledger(const std::string& only_objects = "");

  sim::SimWorld& world;
  const erasure::Profile profile;
  const MasterKeys master;
  MemoryGroups groups;
  gateway::data::Placement placement;
  std::vector<std::unique_ptr<FakeShardStore>> drives;
  std::unique_ptr<Process> process;
};

}  // namespace gabion::test
