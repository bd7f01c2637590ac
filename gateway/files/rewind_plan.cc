#include "gateway/files/rewind_plan.h"

#include <algorithm>
#include <tuple>
#include <unordered_set>

namespace gabion::gateway::files {
namespace {

using metadata::NodeState;

constexpr std::size_t kDepthMax = 512;  // of a path of 1024 bytes

bool is_in_same_place(const NodeState& a, const NodeState& b) { return a.parent() == b.parent() && a.name() == b.name(); }

// A restored version is a copy, with a content id of its own.
bool has_same_content(const NodeState& a, const NodeState& b) {
  if (a.content() == b.content()) return true;
  return !a.digest().empty() && a.digest() == b.digest() && a.size() == b.size() && a.mtime_ns() == b.mtime_ns();
}

std::optional<RewindPlan::Action> action_between(const std::optional<NodeState>& then, const std::optional<NodeState>& now) {
  if (!then) return now ? std::optional(RewindPlan::Action::remove) : std::nullopt;
  if (!now) return RewindPlan::Action::restore;
  if (!has_same_content(*then, *now)) return RewindPlan::Action::revert;
  return is_in_same_place(*then, *now) ? std::nullopt : std::optional(RewindPlan::Action::move);
}

std::pair<int, std::int64_t> rank_of(const RewindPlan::Step& step) {
  const bool removes = step.action == RewindPlan::Action::remove;
  if (!step.is_folder) return {removes ? 0 : 2, 0};
  return removes ? std::pair(3, -std::int64_t{step.depth}) : std::pair(1, std::int64_t{step.depth});
}

}  // namespace

void RewindPlan::add_change(const metadata::JournalEntry& entry) {
  Known& known = nodes_[entry.node().node()];
  if (!std::exchange(known.changed, true)) known.then = entry.has_before() ? entry.before().SerializeAsString() : std::string();
  known.now = entry.node().deleted() ? std::string() : entry.node().SerializeAsString();
}

void RewindPlan::add_unchanged(const NodeState& folder) {
  const std::string encoded = folder.SerializeAsString();
  nodes_.try_emplace(folder.node(), Known{encoded, encoded, false});
}

std::vector<std::string> RewindPlan::missing_folders() const {
  std::unordered_set<std::string> missing;
  for (const auto& [node, known] : nodes_) {
    for (const Time time : {Time::then, Time::now}) {
      const auto of = state(node, time);
      if (of && !of->parent().empty() && !nodes_.contains(of->parent())) missing.insert(of->parent());
    }
  }
  return {missing.begin(), missing.end()};
}

std::optional<NodeState> RewindPlan::state(const std::string& node, Time time) const {
  const auto found = nodes_.find(node);
  std::optional<NodeState> out;
  if (found == nodes_.end()) return out;
  const std::string& encoded = time == Time::then ? found->second.then : found->second.now;
  if (!encoded.empty()) out.emplace().ParseFromString(encoded);
  return out;
}

std::string RewindPlan::path(const std::string& node, Time time) const {
  std::string out;
  auto at = state(node, time);
  for (std::size_t depth = 0; at && depth <= kDepthMax; at = state(std::string(at->parent()), time), ++depth) {
    out.insert(0, at->name() + (at->is_folder() ? "/" : ""));
  }
  return out;
}

bool RewindPlan::is_displaced(const std::string& node) const {
  const auto then = state(node, Time::then);
  const auto now = state(node, Time::now);
  return now && (!then || !is_in_same_place(*then, *now));
}

RewindPlan::Ancestry RewindPlan::ancestry(const std::string& folder, Time time, const std::string& scope,
                                          Ancestries& known) const {
  std::vector<std::string> unknown;  // from the folder upwards
  std::string at = folder;
  for (; !at.empty() && !known.contains(at) && unknown.size() <= kDepthMax; at = state(at, time).value_or(NodeState()).parent()) {
    unknown.push_back(at);
  }
  Ancestry out = known.contains(at) ? known[at] : Ancestry{0, scope.empty()};
  for (auto node = unknown.rbegin(); node != unknown.rend(); ++node) {
    out = known[*node] = {out.depth + 1, out.in_scope || *node == scope};
  }
  return out;
}

std::vector<RewindPlan::Step> RewindPlan::steps(const std::string& scope) const {
  std::vector<Step> out;
  Ancestries known_then, known_now;
  for (const auto& [node, known] : nodes_) {
    const auto then = state(node, Time::then);
    const auto now = state(node, Time::now);
    const auto action = action_between(then, now);
    if (!action) continue;
    const Ancestry was = then ? ancestry(then->parent(), Time::then, scope, known_then) : Ancestry();
    const Ancestry is = now ? ancestry(now->parent(), Time::now, scope, known_now) : Ancestry();
    if (!was.in_scope && !is.in_scope) continue;
    out.push_back({&node, *action, (then ? then : now)->is_folder(), then ? was.depth : is.depth});
  }
  std::ranges::sort(out, [](const Step& a, const Step& b) {
    return std::tuple(rank_of(a), std::string_view(*a.node)) < std::tuple(rank_of(b), std::string_view(*b.node));
  });
  return out;
}

}  // namespace gabion::gateway::files
