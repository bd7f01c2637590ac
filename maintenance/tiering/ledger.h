// Ledger keeps the records of all tiers (status.proto), and with them the proof that this cluster alone writes to a tier: a
// random token that is both here and at the remote, and is replaced often. A clone of the cluster, a cluster that was put back
// and a remote that was put back all show as a mismatch. Thread-safe; what it is given outlives it.
#pragma once

#include "maintenance/health_records.h"
#include "maintenance/tiering/remote_tiers.h"
#include "maintenance/tiering/status.pb.h"
#include "metadata/tiering.pb.h"

namespace gabion::tiering {

inline constexpr std::uint64_t kUsualReadPercent = 1;

class Ledger {
 public:
  Ledger(data::Core& core, RemoteTiers& remotes) : core_(core), remotes_(remotes), records_(core.deps.metadata, "tiers/") {}

  // Precedes every write and erasure. denied: a mismatch.
  task<Result<void>> check_token(Context ctx, Tier tier);
  // After check_token().
  task<Result<void>> renew_token(Context ctx, Tier tier);
  // After a mismatch: spoils the token, so that a copy of the cluster that has taken it stops too.
  task<Result<void>> contest(Context ctx, Tier tier);
  // Takes the remote as it is now, and orders a verification.
  task<Result<void>> accept(Context ctx, Tier tier);

  // Records that this work fails, or no longer does.
  task<void> report(Context ctx, std::uint64_t tier, std::string work, Result<void> outcome);
  task<Result<std::vector<Problem>>> problems(Context ctx, std::uint64_t tier);

  task<Result<Verification>> verification(Context ctx, std::uint64_t tier);
  task<Result<void>> order_verification(Context ctx, std::uint64_t tier, std::uint64_t read_percent);
  task<Result<void>> finish_verification(Context ctx, std::uint64_t tier, Verification result);

  task<Result<void>> note_abandoned(Context ctx, Tier tier);
  task<Result<std::vector<std::string>>> abandoned_locations(Context ctx);

  task<Result<void>> forget(Context ctx, std::uint64_t tier);

 private:
  template <class Message>
  task<Result<data::HealthRecords::Stored<Message>>> read(Context ctx, std::uint64_t tier, std::string name);
  template <class Message>
  task<Result<Message>> edit(Context ctx, std::uint64_t tier, std::string name, std::function<void(Message&)> change);

  data::Core& core_;
  RemoteTiers& remotes_;
  data::HealthRecords records_;
};

// The sums over all groups, by tier.
task<Result<std::map<std::uint64_t, metadata::TierTotal>>> read_totals(metadata::Metadata& metadata, Context ctx);

}  // namespace gabion::tiering
