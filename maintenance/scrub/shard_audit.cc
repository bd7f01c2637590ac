#include "maintenance/scrub/shard_audit.h"

#include <algorithm>

#include "common/log.h"
#include "gateway/data/group_walk.h"
#include "maintenance/blocks/block_walk.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kAuditedPerPage = 1024;
constexpr std::size_t kSuspectsAtOnce = 1024;
constexpr std::uint64_t kUnreachedIndexEpoch = UINT64_MAX;  // makes a walk scan the manifests

std::uint64_t leading_bytes(const BlockId& block) { return load_be64(block.bytes.data()); }

// Also of a block whose length is not known.
unsigned shard_count(const BlockRef& block) { return BlockLayout(block.profile, 1, block.copies).shards(); }

class ShardAudit {
 public:
  ShardAudit(Core& core, Context ctx, const AuditScope& scope, BlockRange range, ScrubReport& report)
      : core_(core), ctx_(ctx), scope_(scope), range_(range), report_(report) {}

  task<Result<void>> run() {
    std::vector<task<Result<void>>> listings;
    listings.reserve(scope_.drives.size());
    for (std::size_t i = 0; i < scope_.drives.size(); ++i) listings.push_back(list_drive(static_cast<std::uint16_t>(i)));
    for (const Result<void>& listed : co_await gather(std::move(listings))) CO_CHECK(listed);
    std::ranges::sort(held_, {}, &Held::key);
    const BlockRanges ranges = own_ranges();
    GroupWalk groups(core_.deps.metadata);
    for (;;) {
      CO_TRY(const auto group, co_await groups.next(ctx_));
      if (!group) co_return Result<void>();
      const auto walked = co_await walk_group(*group, ranges);
      if (walked) continue;
      if (walked.error().code != Errc::corrupt) co_return walked.error();
      LOG(error, "scrub", "cannot list the rest of a group's manifests", field("group", *group),
          field("error", walked.error().message));
      report_.set_failed_listings(report_.failed_listings() + 1);
    }
  }

  const std::set<metadata::ManifestId>& endangered() const { return endangered_; }
  std::uint64_t strays() const { return strays_; }

 private:
  struct Held {
    chunkserver::ShardKey key;
    bool is_bad = false;
    std::uint16_t drive = 0;  // in AuditScope::drives
  };

  task<Result<void>> check_wanted() {
    const bool wanted = co_await scope_.may_continue();
    if (!wanted) co_return Error(Errc::cancelled, "the job was interrupted");
    co_return Result<void>();
  }

  task<Result<void>> list_drive(std::uint16_t index) {
    const auto& [drive, check] = scope_.drives[index];
    for (std::optional<chunkserver::ShardKey> from({range_.first_block(), 0}); from;) {
      CO_CHECK(co_await check_wanted());
      CO_TRY(const auto page, co_await drive.checks->list_checked(ctx_, check, *from, kAuditedPerPage));
      for (const auto& [info, in_doubt] : page) {
        if (leading_bytes(info.key.block) > range_.last) co_return Result<void>();
        Result<void> good;
        if (in_doubt) {
          CO_CHECK(co_await check_wanted());
          co_await core_.pace.take(info.length);
          good = co_await drive.checks->verify(ctx_, info.key);
          co_await scope_.verified(info.length, !good && good.error().code == Errc::corrupt);
        }
        if (!good && good.error().code == Errc::not_found) continue;
        if (!good && good.error().code != Errc::corrupt) co_return good.error();
        held_.push_back({info.key, !good, index});
      }
      from = page.size() == kAuditedPerPage ? next_key(page.back().info.key) : std::nullopt;
    }
    co_return Result<void>();
  }

  // The partitions of the range in which the drives have shards, or should have.
  BlockRanges own_ranges() const {
    const auto view = core_.deps.placement.view();
    std::set<DriveId> drives = scope_.unread;
    for (const AuditScope::Checked& each : scope_.drives) drives.insert(each.drive.id);
    const BlockRanges homes = partitions_on(*view->ring, drives);
    BlockRanges ranges;
    for (const BlockRange& partition : all_partitions(*view->ring)) {
      const BlockRange part{std::max(partition.first, range_.first), std::min(partition.last, range_.last)};
      if (part.first > part.last) continue;
      const auto held = std::ranges::lower_bound(held_, chunkserver::ShardKey{part.first_block(), 0}, {}, &Held::key);
      const bool has_shards = held != held_.end() && leading_bytes(held->key.block) <= part.last;
      if (!has_shards && !is_in_ranges(homes, part.first_block())) continue;
      if (ranges.empty() || ranges.back().last + 1 != part.first) ranges.push_back(part);
      ranges.back().last = part.last;
    }
    return ranges;
  }

  task<Result<void>> walk_group(metadata::GroupId group, const BlockRanges& ranges) {
    const bool has_index = scope_.indexed && !scope_.without_index.contains(group);
    const BlockQuery query{.kind = BlockQuery::Kind::estimate, .epoch = has_index ? 0 : kUnreachedIndexEpoch};
    std::set<std::uint64_t> suspects;
    for (BlockWalk blocks(core_.deps.metadata, group, ranges, query); !blocks.done();) {
      CO_CHECK(co_await check_wanted());
      CO_TRY(const auto page, co_await blocks.next(ctx_));
      for (const BlockWalk::Found& each : page.found) {
        if (each.block.manifest != 0) {
          co_await examine(each.block);
        } else if (!each.has_code || !is_as_expected(each.block)) {
          suspects.insert(leading_bytes(each.block.id));
        }
      }
      if (suspects.size() >= kSuspectsAtOnce || blocks.done()) CO_CHECK(co_await examine_all(group, std::exchange(suspects, {})));
    }
    co_return Result<void>();
  }

  std::span<const Held> held_as(const BlockRef& block, unsigned shard) const {
    return std::ranges::equal_range(held_, chunkserver::ShardKey{block.id, static_cast<std::uint8_t>(shard)}, {}, &Held::key);
  }

  const ScrubbedDrive* own_drive(const DriveId& id) const {
    const auto found = std::ranges::find(scope_.drives, id, [](const AuditScope::Checked& each) { return each.drive.id; });
    return found == scope_.drives.end() ? nullptr : &found->drive;
  }

  bool is_as_expected(const BlockRef& block) const {
    const auto view = core_.deps.placement.view();
    for (unsigned shard = 0, shards = shard_count(block); shard < shards; ++shard) {
      const auto home = view->home(block, shard);
      if (!home) continue;
      const DriveId& id = view->drives[*home].id;
      const auto held = held_as(block, shard);
      if (scope_.unread.contains(id) || std::ranges::any_of(held, &Held::is_bad)) return false;
      const bool matches =
          own_drive(id) == nullptr ? held.empty() : held.size() == 1 && scope_.drives[held[0].drive].drive.id == id;
      if (!matches && view->former_homes(block, shard).empty()) return false;
    }
    return true;
  }

  task<Result<void>> examine_all(metadata::GroupId group, std::set<std::uint64_t> suspects) {
    BlockRanges ranges;
    for (const std::uint64_t block : suspects) ranges.push_back({block, block});
    for (BlockWalk blocks(core_.deps.metadata, group, ranges, {}); !blocks.done();) {
      CO_CHECK(co_await check_wanted());
      CO_TRY(const auto page, co_await blocks.next(ctx_));
      for (const BlockWalk::Found& each : page.found) co_await examine(each.block);
    }
    co_return Result<void>();
  }

  task<void> examine(BlockRef block) {
    const auto view = core_.deps.placement.view();
    const BlockLayout layout(block);
    unsigned failed_here = 0, down_elsewhere = 0;
    for (unsigned shard = 0; shard < layout.shards(); ++shard) {
      const auto home = view->home(block, shard);
      if (!home) continue;
      const DriveId& id = view->drives[*home].id;
      if (scope_.unread.contains(id)) {
        if (std::ranges::count(report_.unread_drives(), id.raw()) == 0) report_.add_unread_drives(std::string(id.raw()));
        report_.set_unread_shards(report_.unread_shards() + 1);
        ++failed_here;
        continue;
      }
      if (!view->up(*home)) ++down_elsewhere;
      // The rebalance takes care of a shard that is on its way.
      if (!view->former_homes(block, shard).empty()) continue;
      const bool is_broken = co_await examine_shard(block, shard, own_drive(id));
      if (!is_broken) continue;
      core_.repairs.add(block, shard);
      report_.set_bad_shards(report_.bad_shards() + 1);
      ++failed_here;
    }
    // Bad shards on other nodes are not known here. Repair finds those blocks (loss_watch.h).
    if (failed_here == 0 || failed_here + down_elsewhere <= layout.shards() - layout.needed()) co_return;
    if (endangered_.size() <= kEndangeredMax) endangered_.insert(block.manifest);
  }

  // Whether the shard is bad or missing on `home`, which is nullptr for a drive of another node.
  task<bool> examine_shard(BlockRef block, unsigned shard, const ScrubbedDrive* home) {
    std::optional<bool> is_bad;
    for (const Held& held : held_as(block, shard)) {
      const ScrubbedDrive& drive = scope_.drives[held.drive].drive;
      if (&drive == home) {
        is_bad = held.is_bad;
      } else {
        co_await remove_stray(block, held.key, drive);
      }
    }
    if (home == nullptr || is_bad) co_return is_bad.value_or(false);
    const auto info = co_await home->store->stat(ctx_, {block.id, static_cast<std::uint8_t>(shard)});  // it may be new
    co_return !info && info.error().code == Errc::not_found;
  }

  // Only when its home has the shard, whole and good, by the ring that is current from the check to the removal.
  task<void> remove_stray(BlockRef block, chunkserver::ShardKey key, ScrubbedDrive drive) {
    const auto view = core_.deps.placement.view();
    const RingsInUse::Mark mark = core_.move_rings.mark(view->epoch());
    Context ctx = ctx_;
    ctx.ring_epoch = view->epoch();  // a chunkserver that knows a newer ring rejects what was decided by this one
    const auto home = view->home(block, key.index);
    if (!home || !view->up(*home) || view->drives[*home].id == drive.id) co_return;
    const auto good = co_await view->drives[*home].store->sum(ctx, key);
    if (!good || good->length != BlockLayout(block).shard_bytes() || !core_.deps.placement.current(*view)) co_return;
    const auto removed = co_await drive.store->remove(ctx, std::vector<chunkserver::ShardKey>(1, key));
    strays_ += removed ? 1 : 0;
  }

  Core& core_;
  const Context ctx_;
  const AuditScope& scope_;
  const BlockRange range_;
  ScrubReport& report_;
  std::vector<Held> held_;
  std::set<metadata::ManifestId> endangered_;
  std::uint64_t strays_ = 0;
};

}  // namespace

void add_endangered(ScrubPosition::Audit& audit, const std::set<metadata::ManifestId>& manifests) {
  if (manifests.empty()) return;
  std::set<metadata::ManifestId> all(audit.endangered().begin(), audit.endangered().end());
  for (const metadata::ManifestId manifest : manifests) {
    if (!all.insert(manifest).second) continue;
    if (all.size() > kEndangeredMax) return audit.set_more_endangered(true);
    audit.add_endangered(manifest);
  }
}

task<Result<std::uint64_t>> audit_shards(Core& core, Context ctx, const AuditScope& scope, BlockRange range,
                                         ScrubPosition::Audit& audit) {
  ShardAudit shards(core, ctx, scope, range, *audit.mutable_report());
  CO_CHECK(co_await shards.run());
  add_endangered(audit, shards.endangered());
  co_return shards.strays();
}

}  // namespace gabion::gateway::data
