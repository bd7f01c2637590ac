// Rewrapper finishes rotations of keys: it goes through the manifests of all groups, wraps data keys by the newest version of
// their key, and destroys the older versions once nothing is wrapped by them any more. It also destroys keys whose waiting time
// is over, has the keys of buckets follow those above them, and forgets keys of buckets that are gone. In a cluster one node does
// this; what there is to do is in the records of the keys, so the next one goes on with it.
//
// A version goes after three looks at everything. The first ones wrap anew, until one finds nothing under the version. Then every
// group is told to refuse it (FenceKeys), so a look that finds nothing after that has found the truth, however late anybody
// commits. The fence comes no earlier, as copies between groups bring data keys along as they are stored.
//
// Thread-safe. What it is made with outlives it; call stop() before destruction.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "common/periodic.h"
#include "common/metrics.h"
#include "gateway/data/keys/keys.h"

namespace gabion::gateway::data {

class Rewrapper final : public Periodic {
 public:
  struct RewrapOptions {
    RewrapOptions() = default;
    Duration interval = std::chrono::seconds(2);
    // Before the fence: gateways hear of the new version, and what is under way lands. It spares clients a 503, and no more.
    Duration settle = 2 * KeyStore::kLease;
    std::function<bool()> works_here = {};  // empty: it does
  };

  Rewrapper(metadata::Metadata& metadata, KeyStore& keys, Clock& clock, RewrapOptions options);

  void add_to(MetricsRegistry& registry) const;

  // Does what is due now.
  task<Result<void>> run_once(Context ctx);

 private:
  using Versions = std::set<KeyStore::WrappedBy>;
  using Keys = google::protobuf::RepeatedPtrField<metadata::RewrapKeys::Key>;

  task<Result<void>> step(Context ctx) override;
  void elsewhere() override { unused_.clear(); }  // the next leader looks for itself
  task<Result<void>> destroy_due(Context ctx);
  task<Result<void>> find_abandoned(Context ctx);
  // What is to go when nothing is under it.
  Versions retired() const;
  task<Result<void>> let_go(Context ctx, KeyStore::WrappedBy version);
  // Wraps anew what is not wrapped by the newest version, and gives the versions that it met.
  task<Result<Versions>> walk(Context ctx);
  task<Result<void>> walk_group(Context ctx, metadata::GroupId group, Versions& met);
  void add(const metadata::Metadata::ListedManifest& entry, Keys& keys, Versions& met) const;
  // No group takes these versions any more, nor older ones.
  task<Result<void>> fence(Context ctx, const Versions& versions);
  task<Result<void>> commit_everywhere(Context ctx, metadata::Command command);
  task<Result<void>> tell(Context ctx, bool ended);

  metadata::Metadata& metadata_;
  KeyStore& keys_;
  Clock& clock_;
  const RewrapOptions options_;
  // Used by one run_once() at a time, as the next four.
  std::map<KeyStore::WrappedBy, TimePoint> unused_;  // when the look began that found nothing under the version
  Versions abandoned_;  // the only ones of keys of buckets that are gone
  TimePoint looked_for_abandoned_;
  Rewrapping progress_;
  TimePoint told_;
  Counter rewrapped_, versions_destroyed_;
};

}  // namespace gabion::gateway::data
