// TierCheck compares manifests with what their tiers hold, for the scrub and for `class verify`. Providers bill each request, so
// it lists the tiers, and asks only about blocks that the listing does not show as expected. For one executor; `core` outlives
// it.
#pragma once

#include <map>
#include <set>

#include "maintenance/scrub/object_check.h"

namespace gabion::gateway::data {

struct TierFindings {
  std::uint64_t blocks = 0, blocks_read = 0;
  // A block is missing or does not decrypt. It may also have moved meanwhile: verify their objects.
  std::set<metadata::ManifestId> suspects;
  bool has_more_suspects = false;
  std::uint64_t unchecked = 0;                                // blocks
  std::vector<std::pair<std::string, bool>> first_unchecked;  // their ids, and whether they were to be read
  std::string problem;                                        // why they are
};

class TierCheck {
 public:
  struct Scope {
    std::uint64_t tier = 0;                 // 0: all
    std::uint64_t read_percent = 0;         // a random share of the blocks is read and decrypted
    std::map<std::string, bool> unchecked;  // `first_unchecked` of the check before. A listing does not stand in for a read
    bool only_unchecked = false;            // nothing is listed
    std::size_t slice_blocks = 4'000'000;   // each takes 8 bytes of memory
  };
  TierCheck(Core& core, Scope scope, MayContinue may_continue)
      : core_(core), scope_(std::move(scope)), may_continue_(std::move(may_continue)) {}

  // Checks those of the `tier_blocks` that belong to the current slice of the listing. A block with another ETag is read, and if
  // it is intact, its manifest gets that ETag.
  task<void> check(Context ctx, metadata::GroupId group, std::vector<metadata::Metadata::ListedManifest> manifests,
                   TierFindings& findings);
  // After all manifests. True: they must all be checked again, against the next slice.
  bool next_slice();

 private:
  using Position = std::pair<std::uint64_t, std::string>;  // a tier, and a name in it

  task<void> list_slice(Context ctx);
  task<void> finish(Context ctx, metadata::GroupId group, std::vector<task<void>> checks);
  task<Result<void>> compare(Context ctx, const metadata::Metadata::ListedManifest& entry, int index, bool reads);
  task<void> check_block(Context ctx, const metadata::Metadata::ListedManifest& entry, int index, bool reads,
                         TierFindings& findings);

  Core& core_;
  const Scope scope_;
  const MayContinue may_continue_;
  // The slice is (after_, last_]. It is listed when the first block needs it.
  Position after_;
  std::optional<Position> last_;  // absent: it reaches the end
  bool is_listed_ = false;
  metadata::NoteEtags changed_;                    // by the checks that are under way
  std::vector<std::size_t> listed_;                // sorted hashes of name, size and ETag
  std::map<std::uint64_t, std::string> unlisted_;  // by tier: why its listing failed
};

}  // namespace gabion::gateway::data
