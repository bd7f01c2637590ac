// MasterKeyRotation puts another master key in the place of the cluster's while it serves. How far it is stands in a record of
// group 0 (MasterKeyChange in serve.proto), which every node follows, so that it goes on wherever anybody was stopped:
//   learn    every node gets the next key, from one that has it, and keeps both
//   wrap     every node wraps by it whatever is new
//   rewrap   the node that leads wraps anew what the old one had wrapped, until nothing is left of that
//   forget   every node drops the old one
// A step is over when all nodes have taken it: so it waits for those that are away. Thread-safe, but for start() and stop().
// Every node also notes in the record where it keeps the keys: master_key_history.h. Everything in the options outlives it.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/clock.h"
#include "common/crypto/master_keys.h"
#include "common/periodic.h"
#include "metadata/metadata.h"
#include "server/admin/admin_api.h"
#include "server/rotation/master_key_history.h"

namespace gabion::serve {

class MasterKeyRotation final : public Periodic {
 public:
  struct Options {
    Options() = default;
    MasterKeys keys;
    const MasterKeyPlace* place = nullptr;
    std::function<task<Result<void>>(std::vector<SecretKey>)> keep;  // on this node, for its next start
    // Each wraps anew by the current key some of what is stored, and does nothing to what is wrapped by it already.
    std::vector<std::function<task<Result<void>>(Context)>> wrap_anew;
    std::function<NodeId()> self, leader;
    std::function<task<Result<void>>(Context)> catch_up;  // until hear() was told all that is committed
    AskNode ask;
    metadata::Metadata* metadata = nullptr;
    Clock* clock = nullptr;
    Rng* rng = nullptr;
  };
  explicit MasterKeyRotation(Options options);

  // Any record of group 0, in the order of their changes.
  void hear(const metadata::Record& record);

  // {"do": "begin"}, with "masterKey" or a new one is made; {"do": "status"}; and {"do": "tell", "name": ...}, which only nodes
  // may ask, for a key that this node has. Of Vault's key: {"do": "rotateVault"}; {"do": "trimVault"}, as far as nodes allow.
  task<Result<boost::json::object>> answer(Context ctx, boost::json::object question);
  // The step of the rotation that is under way, as far as this node has heard; empty: there is none.
  std::string step_under_way();
  // For a receipt. Asks Vault, where it depends on that.
  task<Result<boost::json::object>> backups(Context ctx, gateway::data::Destruction what);

 private:
  struct Heard {
    Heard() = default;
    MasterKeyChange change;
    std::uint64_t revision = 0;
  };
  Heard heard() const;
  task<Result<void>> step(Context) override { return go_on(soon()); }
  task<Result<void>> go_on(Context ctx);
  MasterKeyChange with_custody(MasterKeyChange change) const;
  task<Result<void>> look_at_vault(Context ctx, VaultTransit& vault);
  task<Result<void>> rotate_vault();
  task<Result<void>> trim_vault();
  task<Result<void>> wrap_everything_anew();
  Context soon() const;
  // Has the keys that the step wants this node to have.
  task<Result<void>> take_keys(Context ctx, MasterKeyChange change);
  task<Result<SecretKey>> fetch(Context ctx, std::string name);
  task<Result<std::vector<std::uint32_t>>> nodes(Context ctx);
  // Has them from now on, and after the next start.
  task<Result<void>> take(std::vector<SecretKey> keys, bool given);
  // Whether nobody else was faster.
  task<Result<bool>> commit(Context ctx, MasterKeyChange change, std::uint64_t revision);
  task<Result<boost::json::object>> begin(Context ctx, boost::json::object question);
  task<Result<boost::json::object>> status(Context ctx);
  Result<boost::json::object> tell(const boost::json::object& question) const;

  const Options options_;
  mutable std::mutex mutex_;
  Heard heard_;  // guarded by mutex_
  std::atomic<bool> beginning_{false};  // one at a time: a second would drop the key that the first has made
};

}  // namespace gabion::serve
