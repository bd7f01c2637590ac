#include "tests/sim/raft/split_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "metadata/lineage.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::metadata::test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kFounders = 3;
constexpr int kClients = 4;
constexpr Duration kAttempt = 400ms;
constexpr Duration kSplitConvergence = 60s;

std::string row(BucketId bucket, const std::string& key) {
  std::string out;
  append_be64(out, bucket);
  return out + key;
}

bool passing(Errc code) { return code != Errc::not_found && code != Errc::moved && code != Errc::invalid; }

}  // namespace

SplitCluster::SplitCluster(std::uint64_t seed, SplitTroubles troubles)
    : world_(seed), choices_(seed * 7919 + 5), network_(world_), troubles_(troubles) {
  SplitMachine::Options options;
  for (std::uint32_t n = 1; n <= kFounders; ++n) options.founders.push_back({NodeId{n}, raft::MemberRole::voter});
  options.exists = [this](GroupId group) { return group <= last_group_; };
  options.start_of = [this](GroupId group) { return starts_[group]; };
  options.checkpoint_log_bytes = (4 + choices_.below(40)) * KiB;
  options.entry_memory_bytes = (2 + choices_.below(20)) * KiB;
  for (std::uint32_t n = 1; n <= kFounders + (troubles_.placed ? 3 : troubles_.members ? 1 : 0); ++n) {
    if (n > kFounders) options.founders.clear();
    if (troubles_.placed) options.placement_of = [this, n](GroupId group) { return placement_at(NodeId{n}, group); };
    machines_.push_back(std::make_unique<SplitMachine>(NodeId{n}, world_, network_, choices_, options));
  }
  if (troubles_.placed) found_placement();
  liveness_.emplace(world_, network_, gate_, seed, liveness_subject());
}

SplitCluster::~SplitCluster() = default;

void SplitCluster::broken(std::string what) {
  if (failure_.empty()) failure_ = std::move(what);
}

std::string SplitCluster::describe() {
  std::string out;
  for (const RangeInfo& range : state_.ranges()) {
    out += fmt::format("; group {} wanted on {} settled at {}", range.group(), fmt::join(range.members(), ","),
                       range.settled_index());
  }
  for (auto& machine : machines_) {
    out += fmt::format("; {}{}", to_string(machine->id()), machine->off() ? " is off" : machine->life() ? "" : " is not up");
    const auto life = machine->life();
    if (!life) continue;
    for (const LocalGroup* const group : life->metadata->groups()) {
      const auto status = group->raft().status();
      out += fmt::format(", group {} {} term {} applied {} of {}", group->id(), status.leads ? "leads in" : "follows in",
                         status.term, status.applied, status.last_index);
    }
  }
  return out;
}

bool SplitCluster::step() {
  if (!failure_.empty() || !world_.step()) return false;
  if (++steps_ % 256 == 0) liveness_->observe();
  for (auto& machine : machines_) {
    if (machine->power_lost()) cut_machine(*machine);
  }
  return true;
}

template <class Condition>
bool SplitCluster::run_until(Condition condition, Duration limit) {
  const std::uint64_t end = world_.now_ns() + static_cast<std::uint64_t>(limit.count());
  while (!condition()) {
    if (world_.now_ns() > end || !step()) return condition();
  }
  return true;
}

// --- Machines ---

task<void> SplitCluster::do_start(SplitMachine& machine) {
  const auto started = co_await run_on(machine.processor().executor(), machine.start());
  if (!started) broken(fmt::format("{} does not start: {}", to_string(machine.id()), started.error().message));
  busy_.erase(machine.id());
}

task<void> SplitCluster::do_stop(SplitMachine& machine) {
  co_await run_on(machine.processor().executor(), machine.stop());
  busy_.erase(machine.id());
}

task<void> SplitCluster::do_bury(SplitMachine& machine) {
  const auto how = sim::kCrashes[choices_.below(std::size(sim::kCrashes))];
  co_await run_on(machine.processor().executor(), machine.bury(how));
}

void SplitCluster::start_machine(SplitMachine& machine) {
  if (machine.off() && !away(machine) && busy_.insert(machine.id()).second) spawn_task(do_start(machine));
}

void SplitCluster::stop_machine(SplitMachine& machine) {
  if (!machine.life() || !busy_.insert(machine.id()).second) return;
  machine.life()->stopping = true;
  spawn_task(do_stop(machine));
}

// Also while it starts, and not while it stops.
void SplitCluster::cut_machine(SplitMachine& machine) {
  if (!machine.alive() || machine.stopping()) return;
  ++crashes_;
  machine.cut();
  spawn_task(do_bury(machine));
}

void SplitCluster::heal() {
  network_.heal();
  network_.set_faults({});
  for (auto& machine : machines_) machine->make_room();
  away_until_ = 0;
}

void SplitCluster::tend() {
  for (auto& machine : machines_) {
    if (machine->failed()) stop_machine(*machine);
    start_machine(*machine);
  }
}

void SplitCluster::strike_drives(SplitMachine& victim) {
  const std::size_t drive = choices_.below(victim.drives());
  if (!victim.life()) return;
  if (troubles_.full_drives && choices_.below(2) == 0) {
    if (choices_.below(2) == 0) victim.fill(drive, choices_.below(60'000));
    else victim.make_room();
  } else if (troubles_.failed_syncs) {
    victim.disk(drive).fail_sync_after(choices_.below(20));
  }
}

task<void> SplitCluster::change(std::shared_ptr<SplitMachine::Life> leader, GroupId group, Change what, NodeId node) {
  LocalGroup* const here = leader->metadata->find(group);
  if (here == nullptr || !leader->work.enter()) co_return;
  Context ctx;
  ctx.deadline = world_.clock().now() + std::chrono::milliseconds(500 + choices_.below(2000));
  Result<void> ignored;
  if (what == Change::add) ignored = co_await here->raft().add(ctx, node);
  if (what == Change::promote) ignored = co_await here->raft().promote(ctx, node);
  if (what == Change::demote) ignored = co_await here->raft().demote(ctx, node);
  if (what == Change::remove) ignored = co_await here->raft().remove(ctx, node);
  if (what == Change::transfer) ignored = co_await here->raft().transfer(ctx, node);
  leader->work.leave();
}

void SplitCluster::strike_members(NodeId victim) {
  const auto group = static_cast<GroupId>(choices_.below(last_group_ + 1));
  for (auto& machine : machines_) {
    const auto life = machine->life();
    LocalGroup* const here = life ? life->metadata->find(group) : nullptr;
    if (here == nullptr || !here->raft().status().leads) continue;
    const auto members = here->raft().status().members;
    const auto voters = std::count_if(members.begin(), members.end(),
                                      [](const raft::Member& member) { return member.role == raft::MemberRole::voter; });
    const auto found = std::find_if(members.begin(), members.end(), [=](const raft::Member& m) { return m.node == victim; });
    const bool votes = found != members.end() && found->role == raft::MemberRole::voter;
    Change what = Change::transfer;
    if (troubles_.members && found == members.end()) what = Change::add;
    else if (troubles_.members && !votes) what = choices_.below(3) == 0 ? Change::remove : Change::promote;
    else if (troubles_.members && voters > kFounders && choices_.below(2) == 0) what = Change::remove;
    else if (!troubles_.transfers) return;
    return spawn_task(change(life, group, what, victim));
  }
}

void SplitCluster::strike() {
  SplitMachine& victim = *machines_[choices_.below(machines_.size())];
  switch (choices_.below(14)) {
    case 0:
      if (troubles_.messages) {
        sim::LinkFaults faults;
        faults.lost = static_cast<std::uint32_t>(choices_.below(250));
        faults.doubled = static_cast<std::uint32_t>(choices_.below(250));
        faults.late = static_cast<std::uint32_t>(choices_.below(250));
        network_.set_faults(faults);
      }
      break;
    case 1:
      if (troubles_.partitions) network_.isolate(victim.id());
      break;
    case 2: heal(); break;
    case 3:
      if (troubles_.pauses) victim.processor().pause_for(std::chrono::milliseconds(choices_.below(1500)));
      break;
    case 4:
      if (troubles_.restarts) stop_machine(victim);
      break;
    case 5:
      if (troubles_.crashes && victim.life()) victim.disk(choices_.below(2)).cut_power_after(choices_.below(40));
      break;
    case 6:
      if (!troubles_.crashes) break;
      if (choices_.below(6) != 0) cut_machine(victim);
      else for (auto& machine : machines_) cut_machine(*machine);
      break;
    case 7: strike_drives(victim); break;
    case 8:
      if (!troubles_.absences || away_until_ > world_.now_ns()) break;
      away_ = victim.id();
      away_until_ = world_.now_ns() + (1'000 + choices_.below(5'000)) * 1'000'000;
      cut_machine(victim);
      break;
    case 9:
    case 10: strike_members(victim.id()); break;
    default: tend(); break;
  }
}

// --- Clients ---

std::string SplitCluster::new_id() {
  std::string id(16, '\0');
  for (char& c : id) c = static_cast<char>(choices_.below(256));
  return id;
}

std::vector<GroupId> SplitCluster::all_groups() const {
  std::vector<GroupId> groups;
  for (GroupId group = 0; group <= last_group_; ++group) {
    if (heir_group(group, state_) == group) groups.push_back(group);
  }
  return groups;
}

template <class Value, class Ask>
task<SplitCluster::Decided<Value>> SplitCluster::ask_until(std::vector<GroupId> groups, Ask ask) {
  std::size_t which = 0;
  for (std::size_t i = choices_.below(machines_.size()); !over_; ++i) {
    const auto life = machines_[i % machines_.size()]->life();
    const std::vector<GroupId> candidates = groups.empty() ? all_groups() : groups;
    LocalGroup* const group = life ? life->metadata->find(candidates[which % candidates.size()]) : nullptr;
    if (group == nullptr || !life->work.enter()) {
      if (troubles_.placed && (i + 1) % machines_.size() != 0) continue;  // half of the machines do not have the group
      co_await world_.clock().sleep(std::chrono::milliseconds(1 + choices_.below(20)));
      continue;
    }
    Context ctx;
    ctx.deadline = world_.clock().now() + kAttempt;
    Result<Value> answer = co_await ask(*group, ctx);
    life->work.leave();
    if (life->dead) continue;
    if (answer) co_return std::pair(group->id(), *std::move(answer));
    if (answer.error().code == Errc::moved) {
      if (++which % candidates.size() == 0) co_await world_.clock().sleep(10ms);
    } else if (!passing(answer.error().code)) {
      broken(fmt::format("an answer that cannot be: {}", answer.error().message));
    } else {
      co_await world_.clock().sleep(std::chrono::milliseconds(choices_.below(10)));
    }
  }
  co_return std::nullopt;
}

task<SplitCluster::Decided<CommandResult>> SplitCluster::commit(std::vector<GroupId> groups, Command command) {
  return ask_until<CommandResult>(std::move(groups), [command = std::move(command)](LocalGroup& to, Context ctx) {
    return to.commit(ctx, command);
  });
}

task<void> SplitCluster::client(int number) {
  while (writing_) {
    const std::string key = fmt::format("{}{}-{}", static_cast<char>('a' + choices_.below(26)), number, ++keys_);
    const bool written = co_await write(key);
    if (!written) break;
    written_[key] = true;
    co_await read_back(choices_.below(2) == 0 ? key : std::next(written_.begin(), choices_.below(written_.size()))->first);
    co_await world_.clock().sleep(std::chrono::milliseconds(choices_.below(20)));
  }
  --clients_;
}

task<bool> SplitCluster::write(std::string key) {
  for (;;) {
    Command command = put(bucket_, key, "value of " + key);
    command.set_id(new_id());
    command.mutable_put_object()->mutable_conditions()->set_if_none_match_any(true);
    const auto result = co_await commit({}, std::move(command));
    if (!result) co_return false;
    if (result->second.outcome() == APPLIED) co_return true;
    if (result->second.outcome() != NO_SUCH_BUCKET || result->first == kRootGroup) {
      broken(fmt::format("{}: {}", key, Outcome_Name(result->second.outcome())));
      co_return false;
    }
    co_await open_bucket(result->first);
  }
}

task<void> SplitCluster::open_bucket(GroupId group) {
  Command raise;
  raise.mutable_raise_bucket()->set_bucket(bucket_);
  std::vector<GroupId> root{kRootGroup};
  const auto raised = co_await commit(std::move(root), std::move(raise));
  if (!raised) co_return;
  Command open;
  open.mutable_open_bucket()->set_bucket(bucket_);
  open.mutable_open_bucket()->set_generation(raised->second.bucket().generation());
  std::vector<GroupId> one{group};
  co_await commit(std::move(one), std::move(open));
}

task<void> SplitCluster::read_back(std::string key) {
  const auto found = co_await ask_until<Object>({}, [bucket = bucket_, key](LocalGroup& from, Context ctx) {
    return from.object(ctx, bucket, key, Metadata::With::version);
  });
  if (found) ++reads_;
  if (found && found->second.version.etag() != etag_bytes("value of " + key)) broken(key + " has another value");
}

// --- Dividing ---

task<void> SplitCluster::divide_all(std::vector<std::string> places) {
  dividing_ = true;
  for (const std::string& place : places) {
    co_await world_.clock().sleep(std::chrono::milliseconds(200 + choices_.below(1500)));
    starts_[++last_group_] = row(bucket_, place);
    const bool done = co_await divide(starts_[last_group_], last_group_);
    if (!done) break;
    ++splits_;
    for (const GroupId group : all_groups()) co_await trim(group);
  }
  dividing_ = false;
}

// As the cluster's leader does it: again and again, until the child answers. One of the groups has the place.
task<bool> SplitCluster::divide(std::string place, GroupId child) {
  for (GroupId parent = 0; parent < child; ++parent) {
    if (troubles_.placed && parent != state_.splits(0).parent()) continue;
    Command command;
    command.mutable_split_range()->set_at(place);
    command.mutable_split_range()->set_child(child);
    std::vector<GroupId> one{parent};
    const auto result = co_await commit(std::move(one), std::move(command));
    if (!result) co_return false;
    if (result->second.outcome() != APPLIED) continue;
    std::vector<GroupId> born{child};
    const auto answer = co_await ask_until<std::vector<ManifestId>>(std::move(born), [](LocalGroup& to, Context ctx) {
      return to.live_manifests(ctx, to.id(), {1});
    });
    co_return answer.has_value();
  }
  broken("no group can be divided there");
  co_return false;
}

task<void> SplitCluster::trim(GroupId group) {
  for (bool more = true; more;) {
    Command command;
    command.mutable_trim_range()->set_limit(20);
    std::vector<GroupId> one{group};
    const auto result = co_await commit(std::move(one), std::move(command));
    if (!result) co_return;
    more = result->second.more();
  }
}

// --- The end ---

std::vector<SplitMachine*> SplitCluster::members(GroupId group, std::uint64_t& last) {
  std::vector<SplitMachine*> out;
  for (auto& machine : machines_) {
    const auto life = machine->life();
    LocalGroup* const here = life ? life->metadata->find(group) : nullptr;
    const auto status = here != nullptr ? here->raft().status() : raft::GroupStatus();
    if (!status.leads) continue;
    last = status.last_index;
    for (const raft::Member& member : status.members) {
      if (member.role != raft::MemberRole::spare) out.push_back(machines_[static_cast<std::size_t>(member.node) - 1].get());
    }
    break;
  }
  return out;
}

bool SplitCluster::settled() {
  for (const GroupId group : all_groups()) {
    std::uint64_t last = 0;
    const auto all = members(group, last);
    for (SplitMachine* const machine : all) {
      const auto life = machine->life();
      LocalGroup* const here = life ? life->metadata->find(group) : nullptr;
      if (here == nullptr || here->raft().status().applied != last) return false;
    }
    if (all.empty()) return false;
  }
  return true;
}

bool SplitCluster::equal() {
  for (const GroupId group : all_groups()) {
    std::uint64_t last = 0;
    const auto all = members(group, last);
    for (SplitMachine* const machine : all) {
      const std::string first = all.front()->dump(group);
      if (machine->dump(group) == first && !first.empty()) continue;
      broken(fmt::format("{} has another state of group {}", to_string(machine->id()), group));
      return false;
    }
  }
  return true;
}

task<void> SplitCluster::check_all() {
  std::map<std::string, int> puts;
  for (const GroupId group : all_groups()) {
    std::vector<GroupId> one{group};
    const auto entries = co_await ask_until<JournalPage>(
        std::move(one),
        [bucket = bucket_](LocalGroup& from, Context ctx) { return from.journal(ctx, from.id(), bucket, 0, 1'000'000); });
    if (!entries) co_return;
    for (const JournalEntry& entry : entries->second.entries) ++puts[entry.key()];
  }
  for (const auto& [key, done] : written_) {
    if (puts[key] != 1) broken(fmt::format("{} was written {} times", key, puts[key]));
    co_await read_back(key);
  }
  checked_ = true;
}

void SplitCluster::live_merges(const std::function<bool()>& calm) {
  checked_ = false;
  // The merges meet faults from their beginning, and are often still under way in the liveness phase.
  constexpr std::uint64_t kStrikesBefore = 10;
  const std::uint64_t strikes = kStrikesBefore + 1 + choices_.below(20);
  for (std::uint64_t struck = 0; struck < strikes && !checked_ && failure_.empty(); ++struck) {
    if (struck == kStrikesBefore) spawn_task(merge_all());
    run_until([] { return false; }, std::chrono::milliseconds(10 + choices_.below(200)));
    strike();
    if (choices_.below(3) == 0) tend();
    if (choices_.below(6) == 0) heal();
  }
  check_liveness();
  heal();
  // A drive that has failed is cleared at the next start.
  run_until([&] { return calm() && busy_.empty(); }, kSplitConvergence);
  for (auto& machine : machines_) stop_machine(*machine);
  const auto has_merged = [&] { return calm() && checked_ && has_only_root() && settled(); };
  if (!run_until(has_merged, 5 * kSplitConvergence)) broken("the merged groups do not end" + describe());
  if (failure_.empty()) equal();
}

bool SplitCluster::live(std::vector<std::string> places, Duration lasts) {
  for (auto& machine : machines_) start_machine(*machine);
  const auto found = [](SplitCluster& cluster) -> task<void> {
    std::vector<GroupId> root{kRootGroup};
    const auto made = co_await cluster.commit(std::move(root), create_bucket("b"));
    if (made) cluster.bucket_ = made->second.bucket().id();
  };
  spawn_task(found(*this));
  if (!run_until([this] { return bucket_ != 0; }, kSplitConvergence)) broken("nothing is decided at the beginning" + describe());
  for (clients_ = 0; clients_ < kClients; ++clients_) spawn_task(client(clients_));
  spawn_task(troubles_.placed ? run_placement() : divide_all(std::move(places)));
  const std::uint64_t end = world_.now_ns() + static_cast<std::uint64_t>(lasts.count());
  while (world_.now_ns() < end && failure_.empty()) {
    run_until([] { return false; }, std::chrono::milliseconds(20 + choices_.below(400)));
    strike();
    // A move takes many steps, and needs some calm.
    if (troubles_.placed && choices_.below(3) == 0) tend();
    if (troubles_.placed && choices_.below(6) == 0) heal();
  }
  check_liveness();
  heal();
  state_.mutable_range_policy()->set_automatic(false);
  operating_ = false;
  // A group that lost its state to failed drives is opened again by a start.
  for (auto& machine : machines_) {
    if (troubles_.failed_syncs) stop_machine(*machine);
  }
  std::uint64_t tend_at = 0;
  const auto calm = [this, &tend_at] {
    if (world_.now_ns() >= tend_at) {
      tend();
      tend_at = world_.now_ns() + 20'000'000;
    }
    return !dividing_;
  };
  if (!run_until(calm, kSplitConvergence)) broken("the keys are not divided" + describe());
  writing_ = false;
  if (!run_until([&] { return calm() && clients_ == 0; }, kSplitConvergence)) broken("a client waits for ever" + describe());
  if (troubles_.placed && !run_until([&] { return calm() && has_come_to_rest(); }, kSplitConvergence)) {
    broken("the groups do not end up on their wanted members alone" + describe());
  }
  if (!run_until([&] { return calm() && settled(); }, kSplitConvergence)) broken("the members do not become equal" + describe());
  if (failure_.empty() && equal()) {
    spawn_task(check_all());
    if (!run_until([this] { return checked_; }, kSplitConvergence)) broken("what was written cannot be read" + describe());
  }
  if (troubles_.merges && failure_.empty()) live_merges(calm);
  over_ = true;
  bool closed = false;
  const auto close = [](SplitCluster& cluster, bool& done) -> task<void> {
    co_await cluster.gate_.close();
    // Power cuts that are armed may still come. Nobody else buries who met one since the gate closes.
    for (auto& machine : cluster.machines_) {
      if (machine->life()) {
        machine->life()->stopping = true;
        co_await run_on(machine->processor().executor(), machine->stop());
      } else if (!machine->off()) {
        co_await cluster.do_bury(*machine);
      }
    }
    done = true;
  };
  spawn(world_.executor(), closing_, "the end", close(*this, closed));
  for (std::uint64_t until = world_.now_ns() + 120'000'000'000; !closed && world_.now_ns() < until && world_.step();) {
    for (auto& machine : machines_) {
      if (machine->power_lost()) cut_machine(*machine);
    }
  }
  world_.run_for(1ms);  // what only remains to be let go
  return closed;
}

}  // namespace gabion::metadata::test
