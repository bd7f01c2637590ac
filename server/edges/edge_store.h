// EdgeStore keeps the records of edge caches, a recent view of them for requests, and this node's counts until they are stored.
// Thread-safe; what it is made from outlives it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/periodic.h"
#include "gateway/data/keys/keys.h"
#include "gateway/edge/edge.h"
#include "gateway/edge/opened_contents.h"
#include "metadata/record_follower.h"
#include "server/edges/edge.pb.h"

namespace gabion::serve {

class EdgeStore final : public Periodic {
 public:
  using EdgePtr = std::shared_ptr<const gateway::edge::Edge>;
  using Edit = std::function<Result<void>(EdgeRecord&)>;
  enum class Which { active, with_removed };

  EdgeStore(metadata::Metadata& metadata, gateway::data::KeyStore& keys, Clock& clock)
      : Periodic(clock, {"edges", "", std::chrono::seconds(10)}), records_(metadata.follower()), keys_(keys), clock_(clock) {}

  task<void> stop() override;

  task<Result<std::vector<EdgeRecord>>> list(Context ctx, Which which);
  task<Result<EdgeRecord>> find(Context ctx, std::string name);
  task<Result<void>> add(Context ctx, EdgeRecord edge);
  // `edit` may run more than once.
  task<Result<EdgeRecord>> change(Context ctx, std::string name, Edit edit);
  task<Result<void>> remove(Context ctx, std::string name);
  // Adds this node's counts to the records.
  task<void> store_counts();

  // nullptr: no edge has this id. nullopt: the view is older than a second, so call refresh().
  std::optional<EdgePtr> recent(std::string_view id) const;
  // If the records cannot be read, the view is empty, so that requests pass uncached.
  task<void> refresh();
  // For the present state of the key store, which is at least as recent as the view.
  std::shared_ptr<gateway::edge::OpenedContents> opened_contents();

 private:
  using Stored = metadata::Stored<EdgeRecord>;
  struct Pending {
    std::string name;
    std::shared_ptr<gateway::edge::Counts> counts = std::make_shared<gateway::edge::Counts>();
  };

  task<Result<Stored>> find_stored(Context ctx, std::string name);
  task<void> store_counts_of(std::string id, Pending pending);
  task<Result<void>> step(Context) override;
  Context bounded_context(Duration timeout) const;
  void expire_view();

  metadata::RecordFollower& records_;
  gateway::data::KeyStore& keys_;
  Clock& clock_;
  mutable std::mutex mutex_;                          // guards the rest
  std::map<std::string, EdgePtr, std::less<>> view_;  // by id, as the next
  std::map<std::string, Pending> pending_;
  std::weak_ptr<const gateway::data::KnownKeys> opened_under_;  // must not keep destroyed keys in memory
  std::shared_ptr<gateway::edge::OpenedContents> opened_;
  TimePoint view_expires_ = TimePoint::min();
};

}  // namespace gabion::serve
