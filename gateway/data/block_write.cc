#include "gateway/data/block_write.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/disk/drive_full.h"
#include "common/log.h"
#include "common/planted_bugs.h"
#include "ring/full_domains.h"

namespace gabion::gateway::data {
namespace {

constexpr Duration kRingPoll = std::chrono::milliseconds(20);

Error out_of_space_under(const SurvivalRule& rule, std::vector<std::string> domains) {
  constexpr std::size_t kNamedMax = 6;
  if (domains.size() > kNamedMax) {
    domains[kNamedMax - 1] = fmt::format("and {} more", domains.size() - kNamedMax + 1);
    domains.resize(kNamedMax);
  }
  return drive_full(fmt::format("{}{}", domains.size() > 1 ? "each of " : "", fmt::join(domains, ", ")))
      .followed_by(", and new data must survive the loss of a " + rule.noun);
}

}  // namespace

BlockWrite::BlockWrite(Core& core, Context ctx, const Executor& executor, const BlockRef& block,
                       std::vector<Bytes> shards)
    : core_(core),
      ctx_(ctx),
      executor_(executor),
      block_(block),
      layout_(block),
      view_(core.deps.placement.view()),
      begun_by_(view_->epoch()),
      started_(core.deps.clock.now()),
      targets_(view_, block) {
  GABION_CHECK(shards.size() == layout_.shards(), "a block has as many shards as its layout says");
  for (Bytes& bytes : shards) {
    Shard& shard = shards_.emplace_back();
    shard.bytes = std::move(bytes);
    shard.patience = core.options.straggler_wait;
  }
}

std::shared_ptr<BlockWrite> BlockWrite::start(Core& core, Context ctx, const Executor& executor, const BlockRef& block,
                                              std::vector<Bytes> shards, std::optional<BlockRef> next) {
  auto self = std::make_shared<BlockWrite>(core, ctx, executor, block, std::move(shards));
  self->next_ = next;
  self->begin();
  return self;
}

// Homes are assigned before handoffs, so that a handoff knows what every drive will hold. They are assigned before anything is
// sent, too: a put to a failed drive can end, and be handed off, within the call that starts it.
void BlockWrite::begin() {
  std::vector<std::pair<unsigned, std::size_t>> assigned;
  std::vector<unsigned> homeless;
  for (unsigned i = 0; i < shards_.size(); ++i) {
    if (shards_[i].placed || shards_[i].asked) continue;
    const auto home = view_->home(block_, i);
    shards_[i].detour = home && view_->slow(*home) && avoid_slow_drives();
    if (!home || !view_->up(*home) || shards_[i].detour) homeless.push_back(i);
    else if (const auto drive = assign(i)) assigned.emplace_back(i, *drive);
  }
  for (const auto& [index, drive] : assigned) send(index, drive);
  for (const unsigned i : homeless) try_next(i);
}

bool BlockWrite::avoid_slow_drives() {
  std::vector<std::size_t> slow;
  std::size_t others = 0;
  for (std::size_t drive = 0; drive < view_->drives.size(); ++drive) {
    if (view_->slow(drive)) slow.push_back(drive);
    else if (view_->takes_shards(drive)) ++others;
  }
  if (others < Targets::drives_needed(layout_, view_->drives.size())) return false;
  for (const std::size_t drive : slow) targets_.avoid(drive);
  return true;
}

bool BlockWrite::send_to_slow_homes() {
  bool sent = false;
  for (unsigned i = 0; i < shards_.size(); ++i) {
    const auto home = view_->home(block_, i);
    if (!std::exchange(shards_[i].detour, false) || shards_[i].bytes.empty() || !home || !view_->up(*home)) continue;
    targets_.hold(*home);
    send(i, *home);
    sent = true;
  }
  return sent;
}

void BlockWrite::try_next(unsigned index) {
  if (const auto drive = assign(index)) send(index, *drive);
}

std::optional<std::size_t> BlockWrite::assign(unsigned index) {
  // It was stored, on a drive that the newer ring does not know: repair will make it anew.
  if (shards_[index].bytes.empty()) return std::nullopt;
  return targets_.assign(index);
}

void BlockWrite::send(unsigned index, std::size_t drive) {
  Shard& shard = shards_[index];
  ++shard.pending;
  shard.asked = view_->drives[drive].id;
  shard.late_at = core_.deps.clock.now() + shard.patience;
  shard.elsewhere |= view_->home(block_, index) != drive;
  if (block_.length == kBlockBytes) ++core_.large_puts;
  if (spawn(executor_, core_.gate, "put shard", put_shard(shared_from_this(), index, view_, drive))) return;
  --shard.pending;
  if (block_.length == kBlockBytes) --core_.large_puts;
}

task<void> BlockWrite::put_shard(std::shared_ptr<BlockWrite> self, unsigned index, SharedView view, std::size_t drive) {
  std::vector<Bytes> pieces(1, self->shards_[index].bytes);
  const chunkserver::ShardKey key{self->block_.id, static_cast<std::uint8_t>(index)};
  Context ctx = self->ctx_;
  for (unsigned i = 0; self->next_ && i < self->shards_.size(); ++i) {
    if (view->home(*self->next_, i) == drive) ctx.next_block = chunkserver::block_tag(self->next_->id);
  }
  const auto result = co_await view->drives[drive].store->put(ctx, key, std::move(pieces));
  self->put_done(index, view, drive, result);
}

void BlockWrite::put_done(unsigned index, const SharedView& view, std::size_t drive, const Result<void>& result) {
  Shard& shard = shards_[index];
  --shard.pending;
  if (block_.length == kBlockBytes) --core_.large_puts;
  if (shard.asked == view->drives[drive].id) shard.asked.reset();
  if (!next_ && pending() == 0) {  // otherwise the drives may have waited for the client's next block
    const Duration latency = core_.deps.clock.now() - started_;
    if (block_.length == kBlockBytes) core_.large_put_latency = latency;
    if (ctx_.priority == Priority::interactive) core_.pace.note_client(Pace::Access::write, latency);
  }
  // By the ring that the block goes by now. A drive that is not in it any more does not count.
  const auto now = view == view_ ? std::optional(drive) : view_->find(view->drives[drive].id);
  if (result && now) {
    const bool home = view_->home(block_, index) == *now;
    if (!shard.placed || home) shard.placed = now;
    // A shard that was stored needs no memory any more, whatever the other drives still do.
    if (shard.pending == 0 && !shard.detour) shard.bytes = {};
  } else if (!result) {
    core_.deps.placement.call_failed(ctx_, view->drives[drive].id, result.error());
    if (is_drive_full(result.error())) full_.insert(view->drives[drive].id);
    put_failed(index, view == view_ ? now : std::nullopt, result.error());
  } else if (!shard.placed && !shard.asked && !abandoned_) {
    try_next(index);
  }
  if (abandoned_ && pending() == 0) core_.discards.add({block_.id, layout_.shards()});
  changed_->set();
}

void BlockWrite::put_failed(unsigned index, std::optional<std::size_t> drive, const Error& error) {
  core_.metrics.put_errors.add();
  if (drive) targets_.refuse(index, *drive);
  if (error.code == Errc::exhausted) full_drives_ = true;
  if (is_drive_full(error)) out_of_space_ = error;
  if (error.code == Errc::conflict && !followed_) {
    if (!stale_) ring_late_ = core_.deps.clock.now() + core_.options.straggler_wait;
    stale_ = true;
    return;
  }
  Shard& shard = shards_[index];
  if (!shard.placed && !shard.asked && !abandoned_) try_next(index);
}

TimePoint BlockWrite::pass_over_late(TimePoint now) {
  std::vector<unsigned> again;
  for (unsigned i = 0; i < shards_.size(); ++i) {
    Shard& shard = shards_[i];
    if (shard.placed || !shard.asked || now < shard.late_at) continue;
    late_.insert(*shard.asked);
    if (const auto drive = view_->find(*shard.asked)) targets_.avoid(*drive);
    shard.asked.reset();
    shard.patience *= 2;
    again.push_back(i);
  }
  for (const unsigned i : again) try_next(i);
  TimePoint next = TimePoint::max();
  for (const Shard& shard : shards_) {
    if (!shard.placed && shard.asked) next = std::min(next, shard.late_at);
  }
  return next;
}

bool BlockWrite::follow_ring() {
  auto newer = core_.deps.placement.view();
  if (newer->epoch() <= view_->epoch()) return false;
  for (Shard& shard : shards_) {
    if (shard.placed) shard.placed = newer->find(view_->drives[*shard.placed].id);
  }
  view_ = std::move(newer);
  targets_ = Targets(view_, block_);
  for (const Shard& shard : shards_) {
    if (shard.placed) targets_.hold(*shard.placed);
  }
  for (const DriveId& id : late_) {
    if (const auto drive = view_->find(id)) targets_.avoid(*drive);
  }
  stale_ = false;
  followed_ = true;
  core_.metrics.rings_followed.add();
  if (!abandoned_) begin();
  return true;
}

unsigned BlockWrite::pending() const {
  unsigned sum = 0;
  for (const Shard& shard : shards_) sum += shard.pending;
  return sum;
}

bool BlockWrite::safe() const {
  std::vector<std::optional<std::size_t>> placed;
  for (const Shard& shard : shards_) placed.push_back(shard.placed);
  if (planted(Bug::acknowledge_early)) {
    const auto count = std::count_if(placed.begin(), placed.end(), [](const auto& p) { return p.has_value(); });
    return count >= static_cast<std::ptrdiff_t>(layout_.needed());
  }
  return Targets::safe(layout_, placed, view_->drives.size()) && view_->spread(placed) && full_domains().empty();
}

std::vector<std::string> BlockWrite::full_domains() const {
  const ring::Height rule = view_->survival.height;
  if (full_.empty() || rule == ring::kDriveHeight) return {};
  const ring::Ring& ring = *view_->ring;
  const ring::Spread spread{layout_.needed(), layout_.shards(), block_.profile.total()};
  std::vector<ring::DriveIndex> holders;
  for (const Shard& shard : shards_) {
    if (shard.placed) holders.push_back(static_cast<ring::DriveIndex>(*shard.placed));
  }
  if (view_->domains.survived(holders, spread.needed).meets(rule)) return {};
  // A code that does not meet the rule even on its own drives is reported by health, and stays in use.
  if (!ring::FailureModel(ring).of_partition(ring.partition_of(block_.id), spread).meets(rule)) return {};
  const auto newest = core_.deps.placement.view();  // it has the drives that failed during this write
  std::vector<ring::DriveSpace> spaces;
  spaces.reserve(ring.drives().size());
  for (const ring::Drive& drive : ring.drives()) {
    const auto found = newest->find(drive.id);
    spaces.push_back(full_.contains(drive.id)        ? ring::DriveSpace::full
                     : found && newest->up(*found) ? ring::DriveSpace::free
                                                   : ring::DriveSpace::down);
  }
  return ring::full_domains(ring, rule, spread, spaces);
}

std::vector<unsigned> BlockWrite::not_at_home() const {
  std::vector<unsigned> out;
  for (unsigned i = 0; i < shards_.size(); ++i) {
    const Shard& shard = shards_[i];
    const bool home = shard.placed && shard.placed == view_->home(block_, i);
    if (!home || shard.elsewhere) out.push_back(i);
    if (!shard.placed) core_.metrics.shards_unwritten.add();
    else if (!home) core_.metrics.shards_displaced.add();
  }
  return out;
}

Error BlockWrite::refusal() const {
  core_.metrics.writes_refused.add();
  if (auto domains = full_domains(); !domains.empty()) return out_of_space_under(view_->survival, std::move(domains));
  if (out_of_space_) return *out_of_space_;
  if (full_drives_) return {Errc::exhausted, "too many drives are full or busy to store the data safely"};
  if (stale_) return {Errc::unavailable, "the drives use a newer ring that this node has not received yet"};
  const auto view = core_.deps.placement.view();
  if (view->domain_count >= 3 && view->up_count() * 2 < view->drives.size()) {
    return {Errc::unavailable, "most drives are unreachable: this node may be cut off from the others"};
  }
  const std::string what = layout_.copies() ? fmt::format("{} copies", layout_.shards())
                                            : erasure::to_string(block_.profile);
  return {Errc::unavailable,
          fmt::format("too few drives are up: storing a block safely as {} needs {}, and {} of {} are up", what,
                      Targets::drives_needed(layout_, view->drives.size()), view->up_count(), view->drives.size())};
}

task<Result<std::vector<unsigned>>> BlockWrite::wait() {
  auto self = shared_from_this();  // the writer may be destroyed while its task waits here
  const TimePoint late = started_ + core_.options.straggler_wait;
  const TimePoint give_up = started_ + core_.options.write_patience;
  for (;;) {
    const bool enough = safe();
    const TimePoint now = core_.deps.clock.now();
    if (planted(Bug::acknowledge_early) && enough) break;
    // Drives that hang do not keep the others from going on.
    if (stale_ && (pending() == 0 || now >= late) && follow_ring()) continue;
    const bool over = stale_ ? now >= ring_late_ : pending() == 0;
    if (!enough && (over || now >= late) && !abandoned_ && send_to_slow_homes()) continue;
    if (over && !enough) co_return refusal();
    if (over || (enough && now >= late)) break;
    if (now >= ctx_.deadline) co_return Error(Errc::deadline, "the drives did not store the data in the time allowed");
    if (now >= give_up) co_return Error(Errc::unavailable, "too many drives are unresponsive to store the data safely");
    if (stale_ && (pending() == 0 || now >= late)) {
      co_await core_.deps.clock.sleep(kRingPoll);
      continue;
    }
    const TimePoint next = enough || stale_ ? late : pass_over_late(now);
    wake_at(std::min({next, ctx_.deadline, give_up}));
    co_await changed_->wait();
  }
  for (Shard& shard : shards_) {
    if (std::exchange(shard.detour, false) && shard.pending == 0) shard.bytes = {};
  }
  core_.metrics.blocks_written.add();
  core_.metrics.bytes_written.add(block_.length);
  core_.metrics.block_write_latency.observe(core_.deps.clock.now() - started_);
  co_return not_at_home();
}

void BlockWrite::wake_at(TimePoint when) {
  if (when == alarm_) return;
  alarm_ = when;
  core_.alarms.at(executor_, when, changed_);
}

void BlockWrite::abandon() {
  if (abandoned_) return;
  abandoned_ = true;
  if (pending() == 0) core_.discards.add({block_.id, layout_.shards()});
}

}  // namespace gabion::gateway::data
