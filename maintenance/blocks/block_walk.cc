#include "maintenance/blocks/block_walk.h"

#include <algorithm>

#include "common/planted_bugs.h"
#include "metadata/block_index.pb.h"

namespace gabion::gateway::data {
namespace {

constexpr std::uint32_t kDescribedPerPage = 64;  // each is a random read of a manifest
constexpr std::uint32_t kBlockIdsPerPage = 1024;
constexpr std::size_t kBlockCodeSize = 3;  // in BlockPage.codes
constexpr std::size_t kScannedPerPage = 256;

}  // namespace

BlockWalk::BlockWalk(metadata::Metadata& metadata, metadata::GroupId group, const BlockRanges& ranges, BlockQuery query)
    : metadata_(metadata),
      group_(group),
      ranges_(ranges),
      query_(query),
      source_(ranges.empty() ? Source::none : Source::index),
      scanned_(query.after) {
  const std::size_t per_lane = (ranges.size() + kLanes - 1) / kLanes;
  for (std::size_t first = 0; first < ranges.size(); first += per_lane) {
    lanes_.push_back({std::span(ranges).subspan(first, std::min(per_lane, ranges.size() - first)), {}});
  }
}

metadata::ManifestId BlockWalk::covered() const {
  return std::max({covered_.value_or(0), query_.after, metadata::manifest_id(group_, 0)});
}

task<Result<BlockWalk::Page>> BlockWalk::next(Context ctx) {
  GABION_CHECK(!done(), "a walk is not continued after its end");
  if (source_ == Source::index) return read_index(ctx);
  return source_ == Source::manifests ? scan_manifests(ctx) : scan_queue(ctx);
}

Result<void> BlockWalk::add_id(std::string_view raw, Page& page, std::string_view code) const {
  const auto id = BlockId::from_raw(raw);
  if (!id) return Error(Errc::corrupt, "the metadata has a block with an invalid ID");
  if (!is_in_ranges(ranges_, *id)) return {};
  Found& found = page.found.emplace_back();
  found.block.id = *id;
  found.has_code = code.size() == kBlockCodeSize && code[0] != 0;
  if (!found.has_code) return {};
  found.block.profile = {static_cast<std::uint8_t>(code[0]), static_cast<std::uint8_t>(code[1])};
  found.block.copies = code[2] != 0;
  return {};
}

task<Result<BlockWalk::Page>> BlockWalk::read_index(Context ctx) {
  metadata::BlockRequest request;
  for (const BlockRange& range : query_.in_order ? std::span<const BlockRange>() : lanes_.front().ranges) {
    request.add_ranges(range.first);
    request.add_ranges(range.last);
  }
  request.set_from(lanes_.front().from);
  request.set_after_manifest(query_.after);
  request.set_epoch(query_.epoch);
  request.set_describe(query_.kind == BlockQuery::Kind::live);
  request.set_limit(request.describe() ? kDescribedPerPage : kBlockIdsPerPage);
  CO_TRY(const auto read, co_await metadata_.blocks(ctx, group_, std::move(request)));
  if (!read.usable() || query_.in_order) {
    if (read.usable()) newest_ = read.newest_manifest();
    source_ = Source::manifests;
    co_return co_await scan_manifests(ctx);
  }
  if (!covered_) covered_ = read.newest_manifest();
  Page page;
  std::string_view codes = read.codes();
  for (const std::string& id : read.ids()) {
    CO_CHECK(add_id(id, page, codes.substr(0, kBlockCodeSize)));
    codes.remove_prefix(std::min(codes.size(), kBlockCodeSize));
  }
  for (const metadata::BlockPage::Described& each : read.blocks()) {
    if (each.excerpt().blocks_size() != 1) co_return Error(Errc::corrupt, "the block index sent an entry without a block");
    auto block = block_ref(each.excerpt(), each.manifest(), 0);
    if (!block) continue;
    block->ordinal = each.ordinal();
    page.found.push_back({*block, each.excerpt().size()});
  }
  page.entries = page.found.size();
  if (!read.next().empty()) lanes_.push_back({lanes_.front().ranges, read.next()});
  lanes_.pop_front();
  if (lanes_.empty()) source_ = Source::none;
  co_return page;
}

task<Result<BlockWalk::Page>> BlockWalk::scan_manifests(Context ctx) {
  auto read = co_await metadata_.manifests(ctx, group_, scanned_, kScannedPerPage);
  if (!read && read.error().code == Errc::corrupt && newest_) {  // the damaged one may have no block in these ranges
    query_.in_order = false;
    newest_ = covered_ = std::nullopt;
    source_ = Source::index;
    co_return Page();
  }
  CO_TRY(const auto listed, std::move(read));
  const bool wants_all = query_.kind == BlockQuery::Kind::referenced;
  Page page;
  page.entries = listed.size();
  for (const auto& [id, manifest] : listed) {
    const metadata::ManifestId own_end = metadata::manifest_id(group_ + 1, 0);
    if (id < own_end && id > newest_.value_or(own_end)) {  // or the walk might never catch up with the uploads
      scanned_ = own_end - 1;
      break;
    }
    scanned_ = id;
    if (id < own_end) covered_ = id;
    for (int i = 0; i < manifest.blocks_size(); ++i) {
      if (wants_all) {
        CO_CHECK(add_id(manifest.blocks(i).id(), page));
      } else if (const auto block = block_ref(manifest, id, i); block && is_in_ranges(ranges_, block->id)) {
        page.found.push_back({*block, manifest.size()});
      }
    }
  }
  if (!listed.empty()) co_return page;
  // The queue comes second: it has the manifests that were deleted before the scan reached them.
  source_ = wants_all && !planted(Bug::orphans_deleted) ? Source::queue : Source::none;
  scanned_ = 0;
  co_return page;
}

task<Result<BlockWalk::Page>> BlockWalk::scan_queue(Context ctx) {
  CO_TRY(const auto listed, co_await metadata_.doomed(ctx, group_, scanned_, kScannedPerPage));
  Page page;
  page.entries = listed.size();
  for (const metadata::Doomed& entry : listed) {
    scanned_ = entry.manifest();
    for (const metadata::Block& block : entry.blocks()) CO_CHECK(add_id(block.id(), page));
  }
  if (listed.empty()) source_ = Source::none;
  co_return page;
}

}  // namespace gabion::gateway::data
