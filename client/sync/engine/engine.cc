#include "client/sync/engine/engine.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/sync/engine/approvals.h"
#include "client/sync/engine/carried_work.h"
#include "client/sync/engine/explain.h"
#include "client/sync/engine/move_rule.h"
#include "client/sync/engine/remote_observer.h"
#include "client/sync/engine/restore_rule.h"
#include "client/sync/engine/scheduler.h"
#include "client/sync/engine/scope.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

constexpr Duration kWaitMax = std::chrono::seconds(5);  // between checks of the root
constexpr Duration kFirstReconnect = std::chrono::seconds(1);
constexpr Duration kReconnectMax = std::chrono::seconds(10);
constexpr Duration kSuspendMin = std::chrono::minutes(1);
constexpr std::size_t kListedMax = 100;
constexpr std::size_t kEventsExplained = 10;

}  // namespace

struct Engine::Parts {
  Parts(Ports given, const EngineOptions& options)
      : ports(given),
        flow(options.flow),
        tree(ports.store, ports.filter, options.top_id, ports.files.has_executable_bit(), ports.keys),
        scope(tree, ports.feed),
        git(tree, ports.files),
        remote_guard(ports.store, git, ports.clock, Queue::gone_locally, options.deletes_max),
        local_guard(ports.store, git, ports.clock, Queue::gone_remotely,
                    flow == Flow::upload || flow == Flow::add ? UINT64_MAX : options.deletes_max),
        approvals(ports.store, ports.feed, local_guard, ports.clock),
        observer(tree, ports.feed, remote_guard, ports.clock, flow),
        scanner(tree, git, ports.files, ports.arrivals, ports.clock, options.page_size),
        failures(ports.clock),
        executor(ports, tree, scanner, failures, local_guard, options.device),
        scheduler(tree, scanner, executor, failures, {remote_guard, local_guard}, ports.clock, options),
        root(ports.store.setting("root")),
        clock_offset(wall_offset()),
        only_downloaded(!ports.store.setting("only_downloaded").empty()) {
    if (ports.store.setting("only_added").empty() != (flow == Flow::add)) return;
    ports.store.set("only_added", flow == Flow::add ? "1" : "");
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
    ports.store.set("root", root);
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
    TRY(const bool has_all_changes, observer.observe());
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
    const std::uint64_t git_version = git.version(), saves_version = scanner.saves().version();
    if (Result<> scanned = scanner.scan(); !scanned) {
      scanner.mark_everything();
      return std::move(scanned).error();
    }
    if (scanner.awaits_feed()) observer.expect_news();
    if (git.version() != git_version || scanner.saves().version() != saves_version) scheduler.request_pass();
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
      return reconnect_delay;
    }
    if (std::exchange(obstacle, std::nullopt)) {
      reconnect_delay = {};
      failures.clear();
      scheduler.request_pass();
    }
    is_observing = !*is_current;
    scheduler.undo_deletions(only_downloaded);
    const std::uint64_t passes = scheduler.passes();
    if (!is_observing) scheduler.plan_page(std::exchange(finished, {}));
    if (scheduler.passes() != passes) {
      scanner.withheld().note_refused(scheduler.findings().refused, scanner.is_quiet() && scanner.unreadable().empty());
      if (phase() == Phase::idle) {
        prune_carried_work(tree);
        observer.lost_changes().end_if_sent();
      }
    }
    // A reader has nothing to approve.
    if (!is_observing && remote_guard.holds() && ports.feed.is_read_only()) tree.undo_deletions(Queue::gone_locally);
    if (only_downloaded != (flow == Flow::download || flow == Flow::add) && (!only_downloaded || phase() == Phase::idle)) {
      only_downloaded = !only_downloaded;
      ports.store.set("only_downloaded", only_downloaded ? "1" : "");
    }
    TRY_OK(commit());
    if (is_observing) return Duration::zero();
    const TimePoint now = ports.clock.now();
    return std::max(std::min({scanner.next_round(), scheduler.next_page(), now + kWaitMax}), now) - now;
  }

  bool is_reading() const { return !obstacle && scanner.has_unread_folders(); }
  void tell_arrivals(bool reads) const {
    if (ports.arrivals != nullptr) ports.arrivals->set_reading(&tree, reads);
  }

  Result<bool> first_obstacle() const {
    TRY_OK(ports.files.check_root());
    return false;
  }

  Phase phase() const {
    if (obstacle) return Phase::stopped;
    if (observer.is_listing() || !scanner.has_read_everything()) return Phase::scanning;
    return !is_observing && scanner.is_quiet() && executor.is_idle() && scheduler.is_done() ? Phase::idle : Phase::syncing;
  }

  Problems list(Queue queue) const {
    Problems problems;
    for (const ItemPtr& item : ports.store.queued(queue, 0, kListedMax)) {
      std::string_view otherwise = is_reverted(*item) ? "It was replaced by an older file." : "";
      if (item->local && item->local->is_moved_away)
        otherwise = item->local->is_fate_unknown ? "It may have been moved to another disk or place."
                                                 : "It was moved to another disk or place.";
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
  Executor executor;
  Scheduler scheduler;

  std::string root;  // the identity of the folder's marker
  Duration clock_offset;
  bool only_downloaded;  // or only added, when the folder was last at rest
  std::vector<Key> finished;
  std::uint64_t busy_steps = 0;
  bool has_flushed = false;
  bool is_observing = true;
  std::optional<Error> obstacle;
  Duration reconnect_delay{};
  TimePoint reconnect_at;
};

Engine::Engine(Ports ports, const EngineOptions& options) : parts_(std::make_unique<Parts>(ports, options)) {}
Engine::~Engine() { parts_->tell_arrivals(false); }

Result<Duration> Engine::step() {
  const bool was_idle = phase() == Phase::idle;
  parts_->tell_arrivals(parts_->is_reading());
  Result<Duration> wait = parts_->step();
  parts_->tell_arrivals(parts_->is_reading());
  parts_->git.close_files();
  if (!was_idle || phase() != Phase::idle) ++parts_->busy_steps;
  return wait;
}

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
  const bool ends_save = parts_->scanner.saves().release(path);
  // Such a file was listed for its save, so the user has not agreed to anything else.
  if (item && (!ends_save || item->kind != Kind::file)) {
    release_left_out(parts_->tree, *item);
    parts_->scanner.release_below(item->key);
  }
  const bool retries_move = item && pushes_move(*item);
  if (retries_move) {
    parts_->failures.remove(item->key);
    parts_->scheduler.request_pass();
  }
  TRY_OK(parts_->commit());
  return ends_save || retries_move || parts_->tree.version() != before;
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
  if (parts.remote_guard.holds()) status.held_on_server = parts.list(Queue::gone_locally);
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
  for (const ItemPtr& file : parts.scanner.saves().contested_files())
    add_problem(status.failures, parts.tree, *file, OpenSaves::kReason);
  // Items that wait are only worth listing if nothing else explains why they do.
  if (status.agrees()) status.failures = findings.waiting;
  for (const ItemPtr& item : ignored_work(parts.tree)) {
    add_problem(status.unsyncable, parts.tree, *item,
                "Your changes are not uploaded, as its folder was moved to where an ignore rule matches it. Move it, or change "
                "the rule.");
  }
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
  const Op op = plan(parts.tree, item, parts.ports.clock.wall(), parts.flow);
  const bool awaits_save = parts.scanner.saves().holds(*item, op) || parts.scanner.saves().reserves_target(op);
  explanation.state = awaits_save ? "It waits for a program to finish saving by rename." : describe(parts.tree, *item, op);
  if (const auto unreadable = parts.scanner.unreadable().find(item->key); unreadable != parts.scanner.unreadable().end()) {
    explanation.state = unreadable->second;
  } else if (const auto retry = parts.failures.find(*item)) {
    explanation.state += fmt::format(" The last attempt failed: {}", retry->reason);
  }
  for (const DeleteGuard* guard : {&parts.remote_guard, &parts.local_guard}) {
    if (guard->holds() && item->queue == guard->queue()) explanation.state += " That waits for approval.";
  }
  return explanation;
}

}  // namespace gabion::sync
