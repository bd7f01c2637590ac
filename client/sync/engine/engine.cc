#include "client/sync/engine/engine.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/sync/engine/execute/scheduler.h"
#include "client/sync/engine/guard/approvals.h"
#include "client/sync/engine/observe/remote_observer.h"
#include "client/sync/engine/observe/scope.h"
#include "client/sync/engine/plan/explain.h"
#include "client/sync/engine/rules/move_rule.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

constexpr Duration kWaitMax = std::chrono::seconds(5);  // between checks of the root
constexpr Duration kFirstReconnect = std::chrono::seconds(1);
constexpr Duration kReconnectMax = std::chrono::seconds(10);
constexpr Duration kSuspendMin = std::chrono::minutes(1);
constexpr Duration kAccountCheck = std::chrono::seconds(15);
constexpr std::size_t kListedMax = 100;
constexpr std::size_t kEventsExplained = 10;

}  // namespace

struct Engine::Parts {
  Parts(Ports given, const EngineOptions& options)
      : ports(given),
        flow(options.flow),
        tree(ports.store, ports.filter, options.top_id, ports.files.has_executable_bit()),
        scope(tree, ports.feed),
        git(tree, ports.files),
        remote_guard(ports.store, git, ports.clock, Queue::gone_locally, options.deletes_max),
        local_guard(ports.store, git, ports.clock, Queue::gone_remotely,
                    flow == Flow::upload || flow == Flow::add ? UINT64_MAX : options.deletes_max),
        approvals(ports.store, ports.feed, local_guard, ports.clock),
        observer(tree, ports.feed, remote_guard, ports.clock, flow),
        scanner(tree, git, ports.files, ports.clock, options.page_size),
        failures(ports.clock),
        handover(tree, ports.siblings, ports.clock, flow),
        executor(ports, tree, scanner, failures, local_guard, handover, options.device),
        scheduler(tree, scanner, executor, handover, failures, {remote_guard, local_guard}, ports.clock, options),
        root(ports.store.setting(Setting::root)),
        clock_offset(wall_offset()),
        only_downloaded(ports.store.flag(Setting::only_downloaded)) {
    if (ports.store.flag(Setting::only_added) == (flow == Flow::add)) return;
    ports.store.set_flag(Setting::only_added, flow == Flow::add);
    // A folder that only adds lets items rest whose sides differ.
    tree.edit_all([](Item& item) { item.queue = Queue::changed; });
  }

  Duration wall_offset() const { return std::chrono::microseconds(ports.clock.wall()) - ports.clock.now().time_since_epoch(); }

  void refresh() {
    scanner.mark_everything();
    observer.expect_news();
    failures.clear();
    scheduler.request_pass();
    reconnect_at = {};
  }

  Result<> check_root() {
    const Result<Identity> marker = ports.files.check_root();
    if (!marker && planted(Bug::sync_no_root_check)) return {};
    if (!marker) return marker.error();
    std::string identity = marker->text();
    if (identity == root) return {};
    // A copy of the folder may be older than the merge base. What it lacks was not deleted, and what differs was not edited.
    if (!planted(Bug::sync_trust_copied_folder)) {
      tree.edit_all([](Item& item) {
        item.local.reset();
        item.synced.reset();
        item.placing.reset();
        item.sent.clear();
      });
    }
    root = std::move(identity);
    ports.store.set(Setting::root, root);
    scanner.mark_everything();
    return {};
  }

  // Returns whether both sides of the tree are current, so that it can be planned.
  Result<bool> observe() {
    if (Result<> present = check_root(); !present) {
      scanner.mark_everything();
      return std::move(present).error();
    }
    if (executor.collect()) observer.expect_news();
    // A restore that changes nothing on the server does not end the long poll.
    if (observer.lost_changes().are_pending() && scheduler.next_page() <= ports.clock.now()) observer.expect_news();
    // Nor does the end of the account's read-only state.
    if (is_account_read_only && account_check_at <= ports.clock.now()) {
      account_check_at = ports.clock.now() + kAccountCheck;
      observer.expect_news();
    }
    TRY(const bool has_all_changes, observer.observe());
    if (is_account_read_only != ports.feed.is_account_read_only()) {
      is_account_read_only = !is_account_read_only;
      failures.clear();
      scheduler.request_pass();
    }
    if (!has_all_changes) return false;
    const Result<Scope::Rules> rules = scope.review();
    if (!rules) {
      observer.expect_news();
      return rules.error();
    }
    if (*rules == Scope::Rules::moved) scanner.withhold_below(kRoot);
    if (*rules != Scope::Rules::same) refresh();
    if (!scope.renamed_exclusions().empty()) return false;
    if (approvals.exchange()) scheduler.request_pass();
    const std::vector<Key> released = executor.release();
    finished.insert(finished.end(), released.begin(), released.end());
    const std::uint64_t git_version = git.version();
    if (Result<> scanned = scanner.scan(); !scanned) {
      scanner.mark_everything();
      return std::move(scanned).error();
    }
    if (git.version() != git_version) scheduler.request_pass();
    return !scanner.is_in_round();
  }

  Result<> commit() {
    remote_guard.save();
    local_guard.save();
    return executor.run();
  }

  Result<Duration> step() {
    // Neither watches nor connections can be trusted after the computer has slept.
    if (const Duration offset = wall_offset(); offset - std::exchange(clock_offset, offset) > kSuspendMin) refresh();
    if (ports.clock.now() < reconnect_at) return reconnect_at - ports.clock.now();
    const TimePoint began = ports.clock.now();
    // What an earlier process moved into the folder must be durable before the state can refer to it.
    if (!has_flushed && ports.files.check_root()) {
      TRY_OK(ports.files.flush());
      has_flushed = true;
    }

    const Result<bool> is_current = has_flushed || planted(Bug::sync_no_root_check) ? observe() : first_obstacle();
    if (!is_current) {
      obstacle = is_current.error();
      reconnect_delay = std::clamp(2 * reconnect_delay, kFirstReconnect, kReconnectMax);
      reconnect_at = ports.clock.now() + reconnect_delay;
      TRY_OK(commit());
      // The other folders wait a while for one whose server may answer again.
      handover.publish(obstacle->code == Errc::unavailable ? scanner.checked_at() : began, false);
      return reconnect_delay;
    }
    if (std::exchange(obstacle, std::nullopt)) {
      reconnect_delay = {};
      failures.clear();
      scheduler.request_pass();
    }
    age_notes();
    is_observing = !*is_current;
    scheduler.undo_deletions(only_downloaded);
    const std::uint64_t passes = scheduler.passes();
    if (!is_observing) scheduler.plan_page(std::exchange(finished, {}));
    if (scheduler.passes() != passes) {
      scanner.withheld().update(tree, scheduler.findings().withheld_keys, scanner.is_quiet() && scanner.unreadable().empty());
      if (phase() == Phase::idle) observer.lost_changes().end_if_sent();
    }
    // A reader has nothing to approve.
    if (!is_observing && remote_guard.holds() && ports.feed.is_read_only()) tree.undo_deletions(Queue::gone_locally);
    if (only_downloaded != (flow == Flow::download || flow == Flow::add) && (!only_downloaded || phase() == Phase::idle)) {
      only_downloaded = !only_downloaded;
      ports.store.set_flag(Setting::only_downloaded, only_downloaded);
    }
    TRY_OK(commit());
    handover.publish(scanner.checked_at(), is_busy());
    // In this order, or the phase could be idle although a sibling has just stored what this folder waits for.
    is_sibling_busy = handover.is_sibling_busy();
    if (handover.take_news() && scheduler.awaits_siblings()) scheduler.request_pass();
    if (is_observing) return Duration::zero();
    const TimePoint now = ports.clock.now();
    return std::max(std::min({scanner.next_round(), scheduler.next_page(), now + kWaitMax}), now) - now;
  }

  void age_notes() {
    constexpr WallMicros kDay = 86'400'000'000;
    const std::string today = std::to_string(ports.clock.wall() / kDay);
    if (today == ports.store.setting(Setting::last_day)) return;
    ports.store.set(Setting::last_day, today);
    ports.store.age_notes();
  }

  Result<bool> first_obstacle() const {
    TRY_OK(ports.files.check_root());
    return false;
  }

  bool is_busy() const { return is_observing || !scanner.is_quiet() || !executor.is_idle() || !scheduler.is_done(); }

  Phase phase() const {
    if (obstacle) return Phase::stopped;
    if (observer.is_listing() || !scanner.has_read_everything()) return Phase::scanning;
    return is_busy() || (scheduler.awaits_siblings() && is_sibling_busy) ? Phase::syncing : Phase::idle;
  }

  Problems list(Queue queue) const {
    Problems problems;
    for (const ItemPtr& item : ports.store.queued(queue, 0, kListedMax)) {
      const std::string_view otherwise = is_reverted(*item) ? "It was replaced by an older file." : "";
      add_problem(problems, tree, *item, queue == Queue::unsyncable ? describe(item->local->skip) : otherwise);
    }
    if (problems.count == kListedMax) problems.count = ports.store.size_of(queue).items;
    return problems;
  }

  Ports ports;
  const Flow flow;
  Tree tree;
  Scope scope;
  GitActivity git;
  DeleteGuard remote_guard;
  DeleteGuard local_guard;
  Approvals approvals;
  RemoteObserver observer;
  Scanner scanner;
  Failures failures;
  Handover handover;
  Executor executor;
  Scheduler scheduler;

  std::string root;  // the identity of the folder's marker
  Duration clock_offset;
  bool only_downloaded;  // or only added, when the folder was last at rest
  std::vector<Key> finished;
  std::uint64_t busy_steps = 0;
  bool has_flushed = false;
  bool is_observing = true;
  bool is_sibling_busy = false;
  bool is_account_read_only = false;
  TimePoint account_check_at;
  std::optional<Error> obstacle;
  Duration reconnect_delay{};
  TimePoint reconnect_at;
};

Engine::Engine(Ports ports, const EngineOptions& options) : parts_(std::make_unique<Parts>(ports, options)) {}
Engine::~Engine() = default;

Result<Duration> Engine::step() {
  const bool was_idle = phase() == Phase::idle;
  Result<Duration> wait = parts_->step();
  parts_->git.close_files();
  if (!was_idle || phase() != Phase::idle) ++parts_->busy_steps;
  return wait;
}

void Engine::stand_by() { parts_->handover.publish(parts_->ports.clock.now(), false); }

std::uint64_t Engine::generation() const {
  return parts_->busy_steps + parts_->tree.version() + parts_->scanner.rounds() + parts_->scheduler.passes();
}

void Engine::refresh() {
  // The caller waits for the outcome of the next attempt.
  parts_->obstacle.reset();
  parts_->reconnect_delay = {};
  parts_->scheduler.restart_write_waits();
  parts_->refresh();
}

Phase Engine::phase() const { return parts_->phase(); }

const std::map<std::string, std::string>& Engine::renamed_exclusions() const { return parts_->scope.renamed_exclusions(); }
const std::string& Engine::subfolder() const { return parts_->scope.subfolder(); }

Result<> Engine::accept_renames() {
  parts_->scope.accept_renames();
  parts_->scheduler.request_pass();
  return parts_->commit();
}

Result<bool> Engine::release(const std::string& path) {
  const ItemPtr item = parts_->tree.find(Side::local, path);
  const std::uint64_t before = parts_->tree.version();
  if (item) parts_->scanner.release(*item);
  const bool retries_move = item && pushes_move(*item);
  if (retries_move) {
    parts_->failures.remove(item->key);
    parts_->scheduler.request_pass();
  }
  TRY_OK(parts_->commit());
  return retries_move || parts_->tree.version() != before;
}

const std::string& Engine::withheld() const { return parts_->scanner.withheld().text(); }
void Engine::withhold(const std::string& text) { parts_->scanner.withheld().merge(text); }

Result<> Engine::approve_deletes() {
  std::vector<Queue> queues;
  for (DeleteGuard* guard : {&parts_->remote_guard, &parts_->local_guard}) {
    if (!guard->holds()) continue;
    guard->approve();
    queues.push_back(guard->queue());
  }
  parts_->approvals.add(queues);
  parts_->scheduler.request_pass();
  ++parts_->busy_steps;
  return parts_->commit();
}

Result<> Engine::reject_deletes() {
  for (DeleteGuard* guard : {&parts_->remote_guard, &parts_->local_guard}) {
    if (!guard->holds()) continue;
    parts_->tree.undo_deletions(guard->queue());
    guard->review();
  }
  return parts_->commit();
}

Status Engine::status() {
  const Parts& parts = *parts_;
  const Scheduler::Findings& findings = parts.scheduler.findings();
  Status status;
  status.phase = parts.phase();
  if (parts.obstacle) status.obstacle = *parts.obstacle;
  status.is_account_read_only = parts.is_account_read_only && !parts.obstacle;
  if (parts.remote_guard.holds() && !parts.scheduler.are_deletions_uncertain())
    status.held_on_server = parts.list(Queue::gone_locally);
  if (parts.local_guard.holds()) status.held_locally = parts.list(Queue::gone_remotely);
  status.conflicts = parts.list(Queue::conflict_copy);
  status.unsyncable = parts.list(Queue::unsyncable);
  status.unsyncable.count += findings.unsyncable.count;
  for (const Problem& problem : findings.unsyncable.first) {
    if (status.unsyncable.first.size() < kListedMax) status.unsyncable.first.push_back(problem);
  }
  status.failures = findings.failures;
  for (const auto& [key, reason] : parts.scanner.unreadable()) {
    if (const ItemPtr folder = parts.tree.get(key)) add_problem(status.failures, parts.tree, *folder, reason);
  }
  status.lacking_room = findings.lacking_room;
  status.withheld = findings.withheld;
  status.waiting = findings.waiting;
  // Items that wait are only worth listing if nothing else explains why they do.
  if (status.agrees()) status.failures = findings.blocked;
  if (status.phase == Phase::idle) return status;
  status.remaining = parts.ports.store.size_of(Queue::changed);
  for (const DeleteGuard* guard : {&parts.remote_guard, &parts.local_guard}) {
    if (!guard->holds()) status.remaining.items += parts.ports.store.size_of(guard->queue()).items;
  }
  return status;
}

Explanation Engine::explain(const std::string& path) {
  const Parts& parts = *parts_;
  Explanation explanation;
  explanation.events = parts.ports.store.events(path, kEventsExplained);
  ItemPtr item = parts.tree.find(Side::local, path);
  const ItemPtr remote = parts.tree.find(Side::remote, path);
  if (!item) item = remote;
  if (const ItemPtr& node = item && item->remote ? item : remote) explanation.node = node->id;
  if (!item) {
    explanation.state = "It is neither in the folder nor on the server, as far as the last sync saw.";
    for (std::size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
      const ItemPtr above = parts.tree.find(Side::local, path.substr(0, end));
      if (!above || above->kind != Kind::other) continue;
      explanation.state =
          fmt::format("It is below \"{}\", which is not synced. {}", path.substr(0, end), describe(above->local->skip));
    }
    return explanation;
  }
  const Op op = parts_->handover.amend(item, plan(parts.tree, item, parts.ports.clock.wall(), parts.flow));
  const bool awaits_save = parts.scanner.saves().holds(*item, op);
  explanation.state = awaits_save ? "It waits for a program to finish saving by rename." : describe(parts.tree, *item, op);
  if (const auto unreadable = parts.scanner.unreadable().find(item->key); unreadable != parts.scanner.unreadable().end()) {
    explanation.state = unreadable->second;
  } else if (parts.executor.awaits_account(op)) {
    explanation.state += " That waits while the account is read-only.";
  } else if (const auto retry = parts.failures.find(*item)) {
    explanation.state += fmt::format(" The last attempt failed: {}", retry->reason);
  }
  for (const DeleteGuard* guard : {&parts.remote_guard, &parts.local_guard}) {
    if (guard->holds() && item->queue == guard->queue()) explanation.state += " That waits for approval.";
  }
  return explanation;
}

}  // namespace gabion::sync
