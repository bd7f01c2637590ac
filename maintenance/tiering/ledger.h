// Ledger keeps the records of all tiers (status.proto), and asks whether this cluster owns their places. Thread-safe; what it is
// given outlives it.
#pragma once

#include "maintenance/remotes/ownership.h"
#include "maintenance/tiering/remote_tiers.h"
#include "maintenance/tiering/status.pb.h"
#include "metadata/tiering.pb.h"

namespace gabion::tiering {

inline constexpr std::uint64_t kUsualReadPercent = 1;

class Ledger {
 public:
  Ledger(RemoteTiers& remotes, remotes::Ownership& ownership)
      : remotes_(remotes), ownership_(ownership), records_(ownership.records()) {}

  // Precedes every write and erasure. denied: the place is held.
  task<Result<remotes::Standing>> check_token(Context ctx, Tier tier);
  task<Result<void>> renew_token(Context ctx, Tier tier, remotes::Standing standing);
  task<Result<void>> contest(Context ctx, Tier tier);
  // After a handover: takes the remote as it is, and orders a verification.
  task<Result<void>> accept(Context ctx, Tier tier);
  // conflict: the latest probe has found the place unsafe, so no more blocks may go there.
  task<Result<void>> check_safe(Context ctx, Tier tier);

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
  remotes::TokenFile token_file(Context ctx, const Tier& tier);

  RemoteTiers& remotes_;
  remotes::Ownership& ownership_;
  remotes::PlaceRecords& records_;
};

// The sums over all groups, by tier.
task<Result<std::map<std::uint64_t, metadata::TierTotal>>> read_totals(metadata::Metadata& metadata, Context ctx);

}  // namespace gabion::tiering
