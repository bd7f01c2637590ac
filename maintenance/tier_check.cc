#include "maintenance/tier_check.h"

#include "gateway/data/block_reads.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kTierChecksAtOnce = 16;
constexpr std::size_t kTierSuspectsMax = 100'000;

task<Result<void>> compare_tier_block(Core& core, Context ctx, const metadata::Metadata::ListedManifest& entry, int index,
                                      bool reads) {
  CO_TRY(const BlockRef block, block_ref(entry.manifest, entry.id, index));
  CO_TRY(const std::uint32_t etag_crc, co_await core.tiers->stat(ctx, block));
  if (etag_crc != entry.manifest.blocks(index).etag_crc()) co_return Error(Errc::corrupt, "the block has another ETag");
  if (!reads) co_return Result<void>();
  co_await core.work_limit.take(block.length);
  CO_TRY(auto open, co_await open_manifest(core, ctx, entry.id, entry.manifest));
  CO_CHECK(co_await read_sealed_block(core, ctx, std::move(open), block, 0, {}));
  co_return Result<void>();
}

task<void> check_tier_block(Core& core, Context ctx, const metadata::Metadata::ListedManifest& entry, int index, bool reads,
                            TierFindings& findings) {
  const auto same = co_await compare_tier_block(core, ctx, entry, index, reads);
  ++findings.blocks;
  if (same) {
    findings.blocks_read += reads ? 1 : 0;
  } else if (same.error().code != Errc::corrupt) {
    ++findings.unchecked;
    findings.problem = same.error().message;
  } else if (findings.suspects.size() < kTierSuspectsMax) {
    findings.suspects.insert(entry.id);
  } else {
    findings.has_more_suspects = true;
  }
}

}  // namespace

task<void> check_tier_blocks(Core& core, Context ctx, std::vector<metadata::Metadata::ListedManifest> manifests,
                             std::uint64_t read_percent, MayContinue may_continue, TierFindings& findings) {
  std::vector<task<void>> checks;
  std::size_t load = 0;
  for (auto& entry : manifests) {
    if (entry.manifest.tier() == 0 || core.deps.keys.is_destroyed(entry.manifest.wrapped_key())) continue;
    entry.manifest.mutable_blocks()->Swap(entry.manifest.mutable_tier_blocks());
    for (int i = 0; i < entry.manifest.blocks_size(); ++i) {
      const bool reads = core.deps.rng.below(100) < read_percent;
      checks.push_back(check_tier_block(core, ctx, entry, i, reads, findings));
      load += reads ? kTierChecksAtOnce / 2 : 1;  // a read takes the memory of a block
      if (load < kTierChecksAtOnce) continue;
      co_await run_together(std::exchange(checks, {}));
      load = 0;
      if (!co_await may_continue()) co_return;
    }
  }
  if (!checks.empty()) co_await run_together(std::move(checks));
}

}  // namespace gabion::gateway::data
