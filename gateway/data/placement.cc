#include "gateway/data/placement.h"

#include <algorithm>
#include <map>

#include "common/async.h"
#include "common/log.h"

namespace gabion::gateway::data {

const metadata::Tier* Placement::View::tier(std::uint64_t id) const {
  const auto found = std::ranges::find(tiers, id, &metadata::Tier::id);
  return found == tiers.end() ? nullptr : &*found;
}

std::size_t Placement::View::up_count() const {
  return static_cast<std::size_t>(
      std::count_if(drives.begin(), drives.end(), [](const Member& m) { return m.state == DriveState::up; }));
}

bool Placement::View::spread(const std::vector<std::optional<std::size_t>>& placed) const {
  if (domain_count < 3) return true;
  std::optional<std::size_t> first;
  for (const auto& drive : placed) {
    if (!drive) continue;
    const std::size_t node = domains.of(*drive, ring::kNodeHeight);
    if (first && node != *first) return true;
    first = node;
  }
  return false;
}

BlockId Placement::View::new_lone_block(Rng& rng) const {
  constexpr int kDrawsMax = 10'000;
  for (int draws = 1;; ++draws) {
    const BlockId id = BlockId::random(rng);
    if (leaving.empty() || draws == kDrawsMax) return id;
    if (!leaving.contains(drives[ring->row(ring->partition_of(id), 1).front()].id)) return id;
  }
}

std::optional<std::size_t> Placement::View::home(const BlockRef& block, unsigned index) const {
  const auto row = ring->row(ring->partition_of(block.id), block.profile.total());
  if (index >= row.size()) return std::nullopt;
  return row[index];
}

std::vector<std::size_t> Placement::View::former_homes(const BlockRef& block, unsigned index) const {
  std::vector<std::size_t> out;
  const auto current = home(block, index);
  for (const auto& before : previous) {
    const auto row = before->row(before->partition_of(block.id), block.profile.total());
    if (index >= row.size()) continue;
    const auto drive = find(before->drives()[row[index]].id);
    if (!drive || drive == current || std::find(out.begin(), out.end(), *drive) != out.end()) continue;
    out.push_back(*drive);
  }
  return out;
}

std::size_t Placement::View::drives_lost() const {
  std::set<DriveId> lost;
  for (const auto& before : previous) {
    for (const ring::Drive& drive : before->drives()) {
      const auto here = find(drive.id);
      if (!here || !up(*here)) lost.insert(drive.id);
    }
  }
  return lost.size();
}

unsigned Placement::View::shards_lost(const BlockId& block) const {
  unsigned most = 0;
  for (const unsigned width : ring->widths()) {
    const auto homes = ring->row(ring->partition_of(block), width);
    unsigned count = 0;
    for (unsigned index = 0; index < width; ++index) {
      bool moved = false, works = false;
      for (const auto& before : previous) {
        const auto row = before->row(before->partition_of(block), width);
        if (index >= row.size() || before->drives()[row[index]].id == drives[homes[index]].id) continue;
        const auto former = find(before->drives()[row[index]].id);
        moved = true;
        works = works || (former && up(*former));
      }
      if (moved && !works) ++count;
    }
    most = std::max(most, count);
  }
  return most;
}

std::optional<std::size_t> Placement::View::find(const DriveId& id) const {
  for (std::size_t i = 0; i < drives.size(); ++i) {
    if (drives[i].id == id) return i;
  }
  return std::nullopt;
}

Placement::Placement(ring::Ring ring, chunkserver::RingEpochs* epochs)
    : epochs_(epochs), ring_(std::make_shared<const ring::Ring>(std::move(ring))) {
  const std::lock_guard lock(mutex_);
  publish();
}

std::shared_ptr<const Placement::View> Placement::view() const {
  const std::lock_guard lock(mutex_);
  return view_;
}

namespace {

void number_domains(Placement::View& view) {
  const std::vector<ring::Drive>& drives = view.ring->drives();
  view.domains = ring::Domains(drives);
  std::set<std::size_t> taking;
  for (std::size_t drive = 0; drive < drives.size(); ++drive) {
    if (drives[drive].weight > 0) taking.insert(view.domains.of(drive, ring::kNodeHeight));
  }
  view.domain_count = taking.size();
}

}  // namespace

void Placement::publish() {
  auto view = std::make_shared<View>();
  view->ring = ring_;
  view->previous = previous_;
  view->profile = profile_;
  view->classes = classes_;
  view->tiers = tiers_;
  view->leaving = leaving_;
  view->awaits_nodes = awaits_nodes_;
  view->rule = rule_;
  view->survival = survival_;
  for (const ring::Drive& drive : ring_->drives()) {
    const auto it = std::find_if(members_.begin(), members_.end(), [&](const Member& m) { return m.id == drive.id; });
    view->drives.push_back(it != members_.end() ? *it : Member{drive.id, nullptr, DriveState::missing, "not attached"});
  }
  for (const Member& member : members_) {
    if (!view->find(member.id)) view->drives.push_back(member);
  }
  number_domains(*view);
  view_ = std::move(view);
  if (epochs_ != nullptr) epochs_->act_by(ring_->epoch());
}

void Placement::attach(const DriveId& id, chunkserver::ShardStore& store) {
  const std::lock_guard lock(mutex_);
  std::erase_if(members_, [&](const Member& m) { return m.id == id; });
  members_.push_back({id, &store, DriveState::up, {}});
  publish();
}

void Placement::detach(const DriveId& id) {
  const std::lock_guard lock(mutex_);
  std::erase_if(members_, [&](const Member& m) { return m.id == id; });
  publish();
}

void Placement::mark_failed(const DriveId& id, const std::string& reason) {
  {
    const std::lock_guard lock(mutex_);
    const auto it = std::find_if(members_.begin(), members_.end(), [&](const Member& m) { return m.id == id; });
    if (it == members_.end() || it->state == DriveState::failed) return;
    it->state = DriveState::failed;
    it->reason = reason;
    publish();
  }
  LOG(warn, "data", "drive unavailable: reads and writes use the other drives",
      field("drive", id.to_hex()), field("reason", reason));
}

void Placement::call_failed(const Context& ctx, const DriveId& id, const Error& error) {
  if (error.code == Errc::unavailable && ctx.priority == Priority::interactive) mark_failed(id, error.message);
}

void Placement::update(Layout layout) {
  std::vector<std::shared_ptr<const ring::Ring>> previous;
  for (ring::Ring& ring : layout.previous) previous.push_back(std::make_shared<const ring::Ring>(std::move(ring)));
  auto ring = std::make_shared<const ring::Ring>(std::move(layout.ring));
  const std::lock_guard lock(mutex_);
  if (ring->epoch() < ring_->epoch()) return;
  std::vector<Member> members;
  for (const Layout::Drive& drive : layout.drives) {
    if (drive.store == nullptr) continue;
    const auto known = std::find_if(members_.begin(), members_.end(),
                                    [&](const Member& m) { return m.id == drive.id && m.store == drive.store; });
    members.push_back(known != members_.end() ? *known : Member{drive.id, drive.store, DriveState::up, {}});
  }
  members_ = std::move(members);
  ring_ = std::move(ring);
  previous_ = std::move(previous);
  profile_ = layout.profile;
  classes_ = std::move(layout.classes);
  tiers_ = std::move(layout.tiers);
  leaving_ = std::move(layout.leaving);
  awaits_nodes_ = layout.awaits_nodes;
  rule_ = layout.rule;
  survival_ = std::move(layout.survival);
  publish();
}

task<bool> Placement::refresh(Context ctx) {
  const auto back = co_await ask(ctx, false);
  co_return std::find(back.begin(), back.end(), true) != back.end();
}

task<void> Placement::refresh_next(Context ctx) {
  constexpr std::size_t kDrivesAtOnce = 64;
  const auto before = view();
  std::vector<task<bool>> asked;
  for (std::size_t i = 0; i < std::min(kDrivesAtOnce, before->drives.size()); ++i) {
    const Member& member = before->drives[next_asked_.fetch_add(1) % before->drives.size()];
    if (member.store != nullptr) asked.push_back(ask_one(ctx, member));
  }
  co_await gather(std::move(asked));
}

task<bool> Placement::refresh_failed(Context ctx) {
  const auto back = co_await ask(ctx, true);
  co_return std::find(back.begin(), back.end(), true) != back.end();
}

task<std::vector<bool>> Placement::ask(Context ctx, bool failed_only) {
  const auto before = view();
  std::vector<task<bool>> asked;
  for (const Member& member : before->drives) {
    if (member.store == nullptr || (failed_only && member.state != DriveState::failed && !member.store->is_slow())) continue;
    asked.push_back(ask_one(ctx, member));
  }
  return gather(std::move(asked));
}

// Whether the drive came back.
task<bool> Placement::ask_one(Context ctx, Member member) {
  const auto status = co_await member.store->status(ctx);
  if (!status || status->health != chunkserver::DriveHealth::up) {
    mark_failed(member.id, status ? status->reason : status.error().message);
    co_return false;
  }
  if (member.state != DriveState::failed) co_return false;
  {
    const std::lock_guard lock(mutex_);
    const auto it = std::find_if(members_.begin(), members_.end(), [&](const Member& m) { return m.id == member.id; });
    if (it == members_.end() || it->store != member.store || it->state != DriveState::failed) co_return false;
    it->state = DriveState::up;
    it->reason.clear();
    publish();
  }
  LOG(info, "data", "drive is back", field("drive", member.id.to_hex()));
  co_return true;
}

// --- Targets ---

Targets::Targets(std::shared_ptr<const Placement::View> view, const BlockRef& block)
    : view_(std::move(view)),
      layout_(block),
      block_(block),
      home_(view_->drives.size(), false),
      refused_(view_->drives.size(), false) {
  holders_.reserve(layout_.shards());
  for (unsigned i = 0; i < layout_.shards(); ++i) {
    if (const auto home = view_->home(block_, i)) home_[*home] = true;
  }
}

std::optional<std::size_t> Targets::assign(unsigned shard) {
  const auto usable = [&](std::size_t d) {
    return view_->up(d) && !refused_[d] && !(layout_.copies() && std::ranges::count(holders_, d) != 0);
  };
  const auto home = view_->home(block_, shard);
  std::optional<std::size_t> best;
  if (home && usable(*home)) {
    best = home;
  } else {
    // Begins at a drive that the block's id chooses, so that handoffs of many blocks spread over all drives.
    const std::size_t count = view_->drives.size();
    const std::size_t first = count == 0 ? 0 : (std::hash<BlockId>{}(block_.id) + shard) % count;
    const auto row = view_->ring->row(view_->ring->partition_of(block_.id), block_.profile.total());
    const auto homes = row.first(std::min<std::size_t>(row.size(), layout_.shards()));
    const ring::Tolerance at_home = view_->domains.survived(homes, layout_.needed());
    std::tuple<ring::Domains::Crowding, bool, bool> lowest;
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t d = (first + i) % count;
      if (!view_->takes_shards(d) || !usable(d)) continue;
      const auto crowding = view_->domains.crowding(holders_, d, block_.profile.parity, at_home);
      const std::tuple rank(crowding, view_->slow(d), bool{home_[d]});
      if (best && rank >= lowest) continue;
      best = d;
      lowest = rank;
    }
  }
  if (best) hold(*best);
  return best;
}

void Targets::hold(std::size_t drive) { holders_.push_back(static_cast<ring::DriveIndex>(drive)); }

void Targets::refuse(unsigned, std::size_t drive) {
  if (const auto held = std::ranges::find(holders_, drive); held != holders_.end()) holders_.erase(held);
  refused_[drive] = true;
}

bool Targets::safe(const BlockLayout& layout, const std::vector<std::optional<std::size_t>>& placed,
                   std::size_t drives) {
  std::vector<unsigned> held(drives, 0);
  unsigned total = 0;
  for (const auto& drive : placed) {
    if (!drive) continue;
    ++held[*drive];
    ++total;
  }
  const bool can_lose_one = layout.shards() > layout.needed() && drives > 1;
  const unsigned most = can_lose_one ? *std::max_element(held.begin(), held.end()) : 0;
  return total >= layout.needed() + most;
}

std::size_t Targets::drives_needed(const BlockLayout& layout, std::size_t drives) {
  const unsigned spare = layout.shards() - layout.needed();
  if (spare == 0 || drives <= 1) return 1;
  return (layout.shards() + spare - 1) / spare;
}

}  // namespace gabion::gateway::data
