#include "client/sync/engine/execute/scheduler.h"

#include <algorithm>
#include <array>
#include <utility>

#include "client/sync/engine/plan/explain.h"
#include "client/sync/engine/rules/deletion_rule.h"
#include "client/sync/engine/rules/move_rule.h"
#include "client/sync/names.h"

namespace gabion::sync {
namespace {

constexpr std::array kPlannedQueues = {Queue::gone_locally, Queue::gone_remotely, Queue::changed};
// Changes of the state alone that one item goes through before the next has its turn.
constexpr int kOpsPerTurn = 4;
constexpr Duration kWritingShownAfter = std::chrono::seconds(10);
constexpr Duration kUnlistedPoll = std::chrono::seconds(30);
constexpr Duration kDeletionPause = std::chrono::seconds(2);
constexpr Duration kScanPoll = std::chrono::milliseconds(100);
constexpr Duration kSiblingPoll = std::chrono::seconds(1);

void retry_at(Scheduler::Findings& findings, TimePoint at, bool soon) {
  findings.retry_at = std::min(findings.retry_at, at);
  findings.retries_soon |= soon;
}

// The server has moved the item into a folder that cannot be made here.
bool awaits_failed_folder(const Tree& tree, const Failures& failures, const Item& item) {
  if (!item.local || !item.remote || !tree.path(Side::remote, item)) return false;
  for (ItemPtr above = tree.get(item.remote->place.parent); above && above->key != kRoot && above->remote && !above->local;
       above = tree.get(above->remote->place.parent)) {
    if (const auto retry = failures.find(*above); retry && retry->is_shown) return true;
  }
  return false;
}

// Once a colleague's new git object is here, nothing shows that this computer has pruned without knowing of it.
bool awaits_pruning(const Tree& tree, const Scanner& scanner, const Op& op) {
  if (op.type != Op::Type::download || op.item->synced || !tree.has_children(Side::local, kMissing)) return false;
  const ItemPtr folder = tree.get(op.item->remote->place.parent);
  return folder && folder->remote && tree.shown_path(*folder).find(".git/objects/") != std::string::npos &&
         scanner.may_have_deletions_below(folder->remote->place.parent);
}

}  // namespace

Scheduler::Scheduler(Tree& tree, const Scanner& scanner, Executor& executor, Handover& handover, Failures& failures,
                     Guards guards, const Clock& clock, const EngineOptions& options)
    : tree_(tree),
      scanner_(scanner),
      executor_(executor),
      handover_(handover),
      failures_(failures),
      guards_(guards),
      clock_(clock),
      page_size_(options.page_size),
      flow_(options.flow) {}

TimePoint Scheduler::next_page() const {
  if (is_in_pass_) return executor_.has_room() ? TimePoint::min() : TimePoint::max();
  return is_pass_needed() ? rests_until_ : std::max(rests_until_, last_.retry_at);
}

void Scheduler::plan_page(const std::vector<Key>& finished) {
  are_guards_reviewed_ = false;
  is_git_arriving_.reset();
  settled_folders_.clear();
  Findings unused;
  for (const Key key : finished) schedule(key, unused);
  is_requested_ |= !finished.empty();

  const TimePoint began = clock_.now();
  if (began < next_page()) return;
  if (!is_in_pass_) begin_pass();
  for (std::size_t left = page_size_; left > 0 && queue_ < kPlannedQueues.size();) {
    const std::vector<ItemPtr> page = tree_.store().queued(kPlannedQueues[queue_], after_, left);
    for (const ItemPtr& item : page) schedule(item->key, current_);
    after_ = page.size() == left ? page.back()->key : 0;
    if (page.size() < left) ++queue_;
    left -= page.size();
  }
  planning_time_ += clock_.now() - began;
  if (queue_ == kPlannedQueues.size()) end_pass();
}

void Scheduler::begin_pass() {
  // An excluded folder may be at rest, as a rule or a move above it changes nothing in the item itself.
  for (const std::string& path : tree_.filter().exclusions()) {
    const ItemPtr item = tree_.find(Side::remote, path);
    const bool is_at_rest = item && (item->queue == Queue::none || item->queue == Queue::conflict_copy);
    if (is_at_rest && item->key != kRoot && item->synced && tree_.path(Side::local, *item))
      tree_.set_queue(*item, Queue::changed);
  }
  is_in_pass_ = true;
  is_requested_ = false;
  planned_version_ = tree_.version();
  planning_time_ = {};
  queue_ = 0;
  after_ = 0;
}

void Scheduler::end_pass() {
  is_in_pass_ = false;
  ++passes_;
  last_ = std::exchange(current_, {});
  if (last_.retry_at == TimePoint::max()) written_since_.clear();
  for (DeleteGuard* guard : {&guards_.remote, &guards_.local}) {
    const bool held = guard->holds();
    guard->review();
    is_requested_ |= held && !guard->holds();
  }
  executor_.drop_unwanted_transfers();
  // Many items that cannot be synced yet must not take all the time.
  rests_until_ = clock_.now() + std::min<Duration>(planning_time_, std::chrono::seconds(2));
}

void Scheduler::schedule(Key key, Findings& findings) {
  for (int turn = 0; turn < kOpsPerTurn; ++turn) {
    const ItemPtr item = tree_.get(key);
    if (!item || std::ranges::find(kPlannedQueues, item->queue) == kPlannedQueues.end()) return failures_.remove(key);
    findings.are_deletions_uncertain |=
        is_reverted(*item) && item->local->history == History::unchecked && !failures_.find(*item);
    if (executor_.is_busy(key)) return;
    Op op = handover_.amend(item, plan(tree_, item, clock_.wall(), flow_of(*item)));
    // A reader's move is not kept to be sent later.
    if (op.type == Op::Type::withheld && executor_.is_reader() && pushes_move(*item)) op = {Op::Type::forget_place, item};
    if (!dispatch(*item, op, findings)) return;
  }
}

// A change that the server has forbidden is set aside and undone. A new file is withheld.
Flow Scheduler::flow_of(const Item& item) {
  if (flow_ == Flow::add) return flow_;
  if (undoes_deletions_ && item.synced && !item.local) return Flow::download;
  const auto retry = flow_ == Flow::both && item.synced ? failures_.find(item) : std::nullopt;
  if (!retry || !retry->is_forbidden) return flow_;
  failures_.remove(item.key);
  return Flow::download;
}

void Scheduler::note_inaction(const Item& planned, const Op& op, Findings& findings) {
  switch (op.type) {
    case Op::Type::rest:
      failures_.remove(planned.key);
      return tree_.set_queue(planned,
                             planned.synced && is_conflict_name(planned.synced->place.name) ? Queue::conflict_copy : Queue::none);
    case Op::Type::wait:
      if (awaits_failed_folder(tree_, failures_, planned)) {
        const std::string target = tree_.path(Side::remote, planned).value_or("");
        add_problem(findings.failures, tree_, planned,
                    "It waits to be moved to \"" + target + "\", whose folder cannot be made.");
      }
      return add_problem(findings.blocked, tree_, planned, "It waits for another change that cannot be made.");
    case Op::Type::await_siblings:
      findings.awaits_siblings = true;
      findings.are_deletions_uncertain |= planned.gone.has_value();
      return retry_at(findings, clock_.now() + kSiblingPoll, true);
    case Op::Type::await_copy: findings.awaits_siblings = true; return add_problem(findings.waiting, tree_, planned, kAwaitsCopy);
    case Op::Type::in_use: return add_problem(findings.waiting, tree_, planned, op.reason);
    case Op::Type::withheld:
      if (op.hold != Hold::left_out) findings.withheld_keys.push_back(op.item->key);  // `add` guards those
      // These two are not the user's changes, so the sides agree without them.
      add_problem(op.hold == Hold::left_out || op.hold == Hold::unignored ? findings.unsyncable : findings.failures, tree_,
                  planned, describe(op.hold), op.hold);
      return add_problem(findings.withheld, tree_, planned, describe(op.hold), op.hold);
    case Op::Type::unsyncable: return add_problem(findings.unsyncable, tree_, planned, op.reason);
    default: return;
  }
}

bool Scheduler::dispatch(const Item& planned, const Op& op, Findings& findings) {
  if (op.type <= Op::Type::unsyncable) {
    note_inaction(planned, op, findings);
    return false;
  }
  const Item& item = *op.item;
  if (scanner_.saves().holds(planned, op)) {
    retry_at(findings, clock_.now() + kScanPoll, true);
    return false;
  }
  const bool takes_other =
      op.type == Op::Type::bind || op.type == Op::Type::keep_name || op.type == Op::Type::take_over || op.type == Op::Type::adopt;
  if (executor_.is_busy(item.key) || (takes_other && executor_.is_busy(op.other->key))) return false;
  if (op.type == Op::Type::take_over && (is_held({Op::Type::delete_remotely, op.item}) || scanner_.unlisted_folder()))
    return false;
  if (executor_.awaits_account(op)) {
    add_problem(findings.waiting, tree_, item, "The account is read-only.");
    return false;
  }
  const bool changes_state_only = op.type < Op::Type::check_history;
  if (!changes_state_only) {
    if (const auto retry = failures_.find(item); retry && retry->at > clock_.now()) {
      if (retry->is_shown) add_problem(retry->is_in_use ? findings.waiting : findings.failures, tree_, item, retry->reason);
      if (retry->is_exhausted && (op.type == Op::Type::download || op.type == Op::Type::make_folder))
        findings.lacking_room = {findings.lacking_room.items + 1, findings.lacking_room.bytes + item.remote->size};
      retry_at(findings, retry->at, !retry->is_shown);
      return false;
    }
    if (op.type == Op::Type::hash && is_being_written(item, findings)) return false;
    if (awaits_pruning(tree_, scanner_, op)) {
      retry_at(findings, clock_.now() + kScanPoll, true);
      return false;
    }
    if (!settle_folders_above(op, findings)) return false;
    if (may_be_hidden(op, findings) || awaits_repository(op) || is_held(op) || !executor_.has_room_for(op)) return false;
  }
  if (!settle_deletions_below(item, findings) || (takes_other && !settle_deletions_below(*op.other, findings))) return false;
  executor_.prepare(op);
  return changes_state_only;
}

bool Scheduler::settle_deletions_below(const Item& folder, Findings& findings) {
  if (folder.kind != Kind::folder || flow_ == Flow::add) return true;
  if (!settle_local_move(folder, findings)) return false;
  if (!is_displaced(Side::remote, folder)) return true;
  if (!scanner_.may_have_deletions_below(folder.key))
    return !is_filed(Side::remote, folder) || !spare_below(tree_, Side::remote, folder.key);
  retry_at(findings, clock_.now() + kScanPoll, true);
  return false;
}

// A folder's deletion arrives file by file, and at first looks like that of single files. So the move waits until it pauses.
bool Scheduler::settle_local_move(const Item& folder, Findings& findings) {
  if (!is_displaced(Side::local, folder)) return true;
  if (tree_.store().queued(Queue::gone_remotely, 0, 1).empty()) {
    losses_.clear();
    return true;
  }
  if (spare_below(tree_, Side::local, folder.key)) return false;
  std::size_t count = 0;
  tree_.for_below(Side::local, folder.key, [&](const Item& item) { count += item.queue == Queue::gone_remotely ? 1 : 0; });
  if (count == 0 || !folder.remote) return true;
  Losses& losses = losses_[folder.key];
  if (std::exchange(losses.count, count) < count) losses.grown_at = clock_.now();
  if (losses.grown_at + kDeletionPause <= clock_.now()) return true;
  retry_at(findings, losses.grown_at + kDeletionPause, true);
  return false;
}

bool Scheduler::settle_folders_above(const Op& op, Findings& findings) {
  if (op.type != Op::Type::delete_remotely && (op.type != Op::Type::delete_locally || op.item->remote)) return true;
  const Side keeping = op.type == Op::Type::delete_locally ? Side::local : Side::remote;
  std::vector<ItemPtr> folders = tree_.ancestors(keeping, *op.item).value_or(std::vector<ItemPtr>());
  if (ItemPtr root = tree_.get(kRoot)) folders.push_back(std::move(root));
  // The outermost first, so that a work tree is spared together with its repository.
  const bool is_settled = std::all_of(folders.rbegin(), folders.rend(), [&](const ItemPtr& folder) {
    const auto [known, is_first] = settled_folders_.try_emplace({keeping, folder->key});
    if (is_first) {
      known->second =
          !spare_repository(tree_, keeping, folder) && (keeping == Side::remote || settle_local_move(*folder, findings));
    }
    return known->second;
  });
  if (!is_settled) retry_at(findings, clock_.now() + kScanPoll, true);
  return is_settled;
}

// What git has written on the other computer tells whether the deletion counts.
bool Scheduler::awaits_repository(const Op& op) {
  if (op.type != Op::Type::delete_locally || !scanner_.git().is_in_repository(*op.item)) return false;
  const auto is_arriving = [&](const ItemPtr& item) {
    if (!is_in_git_folder(tree_.path(Side::remote, *item).value_or("")) || failures_.find(*item)) return false;
    const Op::Type next = plan(tree_, item, clock_.wall(), flow_).type;
    return next == Op::Type::download || next == Op::Type::make_folder;
  };
  if (!is_git_arriving_) is_git_arriving_ = std::ranges::any_of(tree_.store().queued(Queue::changed, 0, page_size_), is_arriving);
  return *is_git_arriving_;
}

bool Scheduler::may_be_hidden(const Op& op, Findings& findings) const {
  const ItemPtr folder = op.type == Op::Type::delete_remotely ? scanner_.unlisted_folder() : nullptr;
  if (!folder) return false;
  add_problem(findings.failures, tree_, *op.item,
              "It stays on the server, as it may have been moved into \"" + tree_.shown_path(*folder) +
                  "\". Make that folder readable, or ignore it.");
  retry_at(findings, clock_.now() + kUnlistedPoll, false);
  return true;
}

bool Scheduler::is_being_written(const Item& item, Findings& findings) {
  const WallMicros now = clock_.wall();
  const WallMicros settled = settles_at(item.local->stamp, now);
  if (settled <= now) {
    written_since_.erase(item.key);
    return false;
  }
  const bool is_shown = written_since_.try_emplace(item.key, clock_.now()).first->second + kWritingShownAfter < clock_.now();
  if (is_shown) add_problem(findings.waiting, tree_, item, "A program keeps writing to it.");
  retry_at(findings, clock_.now() + std::chrono::microseconds(settled - now), !is_shown);
  return true;
}

bool Scheduler::is_held(const Op& op) {
  const bool reverts = op.type == Op::Type::upload && is_reverted(*op.item);
  if (op.type != Op::Type::delete_remotely && op.type != Op::Type::delete_locally && !reverts) return false;
  if (!std::exchange(are_guards_reviewed_, true)) {
    guards_.remote.review();
    guards_.local.review();
  }
  DeleteGuard& guard = op.type == Op::Type::delete_locally ? guards_.local : guards_.remote;
  if (reverts && !guard.holds()) guard.count_revert(op.item->key);
  return (op.other ? op.other : op.item)->queue == guard.queue() && guard.holds();
}

}  // namespace gabion::sync
