#include "server/admin/buckets/locate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/async.h"
#include "gateway/data/frame_codec.h"
#include "metadata/cluster/layout.h"
#include "metadata/tiers.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kLocatedBlocksMax = 32;

struct ShardSearch {
  const gateway::data::Placement::View& view;
  const metadata::ClusterState& state;
  Context ctx;

  std::string drive_name(std::size_t drive) const {
    const auto* known = metadata::cluster::find_drive(state, view.drives[drive].id);
    return known == nullptr ? view.drives[drive].id.to_hex() : metadata::cluster::drive_name(*known);
  }
};

task<doc::ShardState> probe_drive(const ShardSearch& search, std::size_t drive, chunkserver::ShardKey key) {
  if (!search.view.up(drive)) co_return doc::ShardState::unreachable;
  const auto found = co_await search.view.drives[drive].store->stat(search.ctx, key);
  if (found) co_return doc::ShardState::ok;
  co_return found.error().code == Errc::not_found ? doc::ShardState::missing : doc::ShardState::unreachable;
}

task<doc::LocatedShard> locate_shard(const ShardSearch& search, gateway::data::BlockRef block, unsigned shard) {
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  doc::LocatedShard out;
  out.index = key.index;
  const auto home = search.view.home(block, shard);
  if (home) {
    out.drive = search.drive_name(*home);
    out.state = co_await probe_drive(search, *home, key);
  }
  if (out.state == doc::ShardState::ok) co_return out;
  std::vector<task<doc::ShardState>> probes;
  probes.reserve(search.view.drives.size());
  for (std::size_t drive = 0; drive < search.view.drives.size(); ++drive) probes.push_back(probe_drive(search, drive, key));
  const auto states = co_await gather(std::move(probes));
  if (const auto found = std::ranges::find(states, doc::ShardState::ok); found != states.end()) {
    out.drive = search.drive_name(static_cast<std::size_t>(found - states.begin()));
    out.state = doc::ShardState::misplaced;
  }
  co_return out;
}

task<void> locate_shards(const ShardSearch& search, gateway::data::BlockRef block, doc::LocatedBlock& out) {
  const gateway::data::BlockLayout layout(block);
  out.id = block.id.to_hex();
  out.code = block.copies ? fmt::format("{} copies", layout.shards()) : erasure::to_string(block.profile);
  if (const metadata::Tier* const tier = search.view.tier(block.tier)) {
    out.code = "remote " + metadata::location_of(*tier);
    co_return;
  }
  out.needed = layout.needed();
  std::vector<task<doc::LocatedShard>> searches;
  searches.reserve(layout.shards());
  for (unsigned i = 0; i < layout.shards(); ++i) {
    searches.push_back(locate_shard(search, block, i));
  }
  out.shards = co_await gather(std::move(searches));
}

// Adds the blocks of bytes [begin, end) of a manifest without slices, which are at `at` in the object.
task<Result<void>> locate_range(const ShardSearch& search, const metadata::Manifest& manifest, std::uint64_t begin,
                                std::uint64_t end, std::uint64_t at, doc::ObjectLocation& out) {
  std::uint64_t stored = 0, last = 0;
  for (int i = 0; i < std::max(1, manifest.blocks_size()) && out.items.size() < kLocatedBlocksMax; ++i) {
    stored += manifest.blocks().empty() ? manifest.size() : manifest.blocks(i).length();
    const std::uint64_t first = std::exchange(last, gateway::data::plain_offset(manifest, stored));
    const std::uint64_t from = std::max(begin, first), to = std::min(end, last);
    if (from >= to) continue;
    doc::LocatedBlock& block = out.items.emplace_back();
    block.offset = at + from - begin;
    block.bytes = to - from;
    block.code = "inline";
    if (manifest.blocks().empty()) break;
    CO_TRY(const auto ref, gateway::data::block_ref(manifest, 0, i));
    co_await locate_shards(search, ref, block);
  }
  co_return Result<void>();
}

}  // namespace

task<Result<doc::ObjectLocation>> locate_object(metadata::Metadata& metadata, const gateway::data::Placement& placement,
                                                Context ctx, const metadata::Object& object, std::uint64_t offset) {
  CO_TRY(const auto current, co_await metadata.cluster_state(ctx));
  const auto view = placement.view();
  const ShardSearch search{*view, current.state, ctx};
  const metadata::Manifest& manifest = object.manifest;
  doc::ObjectLocation out;
  out.bytes = manifest.size();
  out.metadata_group = object.group;
  if (manifest.slices().empty()) CO_CHECK(co_await locate_range(search, manifest, offset, manifest.size(), offset, out));
  std::uint64_t end = 0;
  for (const metadata::Slice& slice : manifest.slices()) {
    const std::uint64_t begin = std::exchange(end, end + slice.length());
    if (end <= offset || out.items.size() == kLocatedBlocksMax) continue;
    CO_TRY(const auto inner, co_await metadata.manifest(ctx, object.group, slice.manifest()));
    const std::uint64_t at = std::max(begin, offset);
    CO_CHECK(co_await locate_range(search, inner, slice.offset() + at - begin, slice.offset() + slice.length(), at, out));
  }
  const std::uint64_t reached = out.items.empty() ? out.bytes : out.items.back().offset + out.items.back().bytes;
  if (reached < out.bytes) out.next = reached;
  co_return out;
}

}  // namespace gabion::serve
