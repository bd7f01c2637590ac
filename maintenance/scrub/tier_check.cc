#include "maintenance/scrub/tier_check.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "gateway/data/block_reads.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kTierChecksAtOnce = 16;
constexpr std::size_t kTierSuspectsMax = 100'000;
constexpr std::size_t kUncheckedNamedMax = 256;

std::size_t hash_of_listed(std::uint64_t tier, const TierStore::Listed& block) {
  return std::hash<std::string>()(fmt::format("{} {} {} {}", tier, block.name, block.size, block.etag_crc));
}

}  // namespace

task<void> TierCheck::list_slice(Context ctx) {
  std::set<std::uint64_t> tiers;
  const auto view = core_.deps.placement.view();
  for (const metadata::Tier& tier : view->tiers) {
    if (tier.id() >= after_.first && (scope_.tier == 0 || scope_.tier == tier.id())) tiers.insert(tier.id());
  }
  for (const std::uint64_t tier : tiers) {
    std::string after = tier == after_.first ? after_.second : std::string();
    for (bool more = true; more && !last_;) {
      Result<TierStore::Page> page = Error(Errc::cancelled, "the check was interrupted");
      if (co_await may_continue_()) page = co_await core_.tiers->list(ctx, tier, after);
      if (!page) {
        unlisted_[tier] = page.error().message;
        break;
      }
      for (const TierStore::Listed& block : page->entries) listed_.push_back(hash_of_listed(tier, block));
      more = page->more;
      if (more) after = page->entries.back().name;
      if (more && listed_.size() >= scope_.slice_blocks) last_.emplace(tier, after);
    }
  }
  std::ranges::sort(listed_);
}

bool TierCheck::next_slice() {
  if (!last_) return false;
  after_ = *std::exchange(last_, std::nullopt);
  listed_.clear();
  is_listed_ = false;
  return true;
}

task<Result<void>> TierCheck::compare(Context ctx, const metadata::Metadata::ListedManifest& entry, int index, bool reads) {
  CO_TRY(const BlockRef block, block_ref(entry.manifest, entry.id, index));
  if (unlisted_.contains(block.tier)) co_return Error(Errc::unavailable, unlisted_.at(block.tier));
  const TierStore::Listed expected{block.id.to_hex(), BlockLayout(block).sealed(), entry.manifest.blocks(index).etag_crc()};
  std::uint32_t etag_crc = expected.etag_crc;
  // It may have been moved there since the listing.
  if (!std::ranges::binary_search(listed_, hash_of_listed(block.tier, expected))) {
    CO_TRY(etag_crc, co_await core_.tiers->stat(ctx, block));
  }
  if (!reads && etag_crc == expected.etag_crc) co_return Result<void>();
  co_await core_.pace.take(block.length);
  CO_TRY(auto open, co_await open_manifest(core_, ctx, entry.id, entry.manifest));
  CO_CHECK(co_await read_sealed_block(core_, ctx, std::move(open), block, 0, {}));
  if (etag_crc == expected.etag_crc) co_return Result<void>();
  metadata::NoteEtags::Noted& noted = *changed_.add_blocks();
  noted.set_manifest(entry.id);
  noted.set_block(std::string(block.id.raw()));
  noted.set_etag_crc(etag_crc);
  co_return Result<void>();
}

task<void> TierCheck::check_block(Context ctx, const metadata::Metadata::ListedManifest& entry, int index, bool reads,
                                  TierFindings& findings) {
  const auto same = co_await compare(ctx, entry, index, reads);
  ++findings.blocks;
  if (same) {
    findings.blocks_read += reads ? 1 : 0;
  } else if (same.error().code != Errc::corrupt) {
    if (findings.unchecked++ < kUncheckedNamedMax)
      findings.first_unchecked.emplace_back(entry.manifest.blocks(index).id(), reads);
    findings.problem = same.error().message;
  } else if (findings.suspects.size() < kTierSuspectsMax) {
    findings.suspects.insert(entry.id);
  } else {
    findings.has_more_suspects = true;
  }
}

// If the ETags cannot be noted, the next check reads those blocks again.
task<void> TierCheck::finish(Context ctx, metadata::GroupId group, std::vector<task<void>> checks) {
  co_await run_together(std::move(checks));
  if (changed_.blocks().empty()) co_return;
  metadata::Command command;
  command.set_group(group);
  *command.mutable_note_etags() = std::exchange(changed_, {});
  co_await core_.deps.metadata.commit(ctx, std::move(command));
}

task<void> TierCheck::check(Context ctx, metadata::GroupId group, std::vector<metadata::Metadata::ListedManifest> manifests,
                            TierFindings& findings) {
  std::vector<task<void>> checks;
  std::size_t load = 0;
  for (auto& entry : manifests) {
    const std::uint64_t tier = entry.manifest.tier();
    if (tier == 0 || (scope_.tier != 0 && tier != scope_.tier)) continue;
    if (core_.deps.keys.is_destroyed(entry.manifest.wrapped_key())) continue;
    if (!scope_.only_unchecked && !std::exchange(is_listed_, true)) co_await list_slice(ctx);
    entry.manifest.mutable_blocks()->Swap(entry.manifest.mutable_tier_blocks());
    for (int i = 0; i < entry.manifest.blocks_size(); ++i) {
      const std::string& id = entry.manifest.blocks(i).id();
      const Position position(tier, hex_encode(as_bytes(id)));
      if (position <= after_ || (last_ && position > *last_)) continue;
      const bool was_unchecked = scope_.unchecked.contains(id);
      if (scope_.only_unchecked && !was_unchecked) continue;
      const bool reads = (was_unchecked && scope_.unchecked.at(id)) || core_.deps.rng.below(100) < scope_.read_percent;
      checks.push_back(check_block(ctx, entry, i, reads, findings));
      load += reads ? kTierChecksAtOnce / 2 : 1;  // a read takes the memory of a block
      if (load < kTierChecksAtOnce) continue;
      co_await finish(ctx, group, std::exchange(checks, {}));
      load = 0;
      if (!co_await may_continue_()) co_return;
    }
  }
  if (!checks.empty()) co_await finish(ctx, group, std::move(checks));
}

}  // namespace gabion::gateway::data
