#include "maintenance/garbage/collector_holders.h"

#include <algorithm>
#include <map>
#include <span>

#include "common/planted_bugs.h"
#include "metadata/cluster/each_group.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/every_group.h"
#include "metadata/loans.h"
#include "metadata/sharing.pb.h"

namespace gabion::gateway::data {
namespace {

using metadata::GroupId;
using metadata::Holding;
using metadata::ManifestId;
using metadata::SharingPage;

constexpr std::size_t kPagesPerQuestion = 8;
constexpr std::size_t kLinkedGroupsMax = 64;  // bounds the memory: with more, every group is asked

GroupId maker_of(ManifestId contents) {
  return static_cast<GroupId>((contents & ~metadata::kSecondManifest) >> metadata::kManifestIndexBits);
}

bool is_tracked(ManifestId contents, const metadata::ClusterState& state) {
  if (!state.has_tracking()) return false;
  if (maker_of(contents) >= state.tracking().first_group()) return true;
  const auto& first_ids = state.tracking().first_ids();
  const auto first = std::ranges::lower_bound(first_ids, maker_of(contents), {}, maker_of);
  return first != first_ids.end() && maker_of(*first) == maker_of(contents) && (contents & ~metadata::kSecondManifest) >= *first;
}

// An entry has the time of its command, which may have been delayed until after a copy of the contents. The bound keeps a copy
// with a future time from blocking the entry.
WallMicros last_use_of(const Holding& holding) {
  constexpr auto kDelayMax = static_cast<WallMicros>(metadata::kLoanAge / std::chrono::microseconds(1));
  return std::clamp(holding.copies().lent_us(), holding.doomed_us(), holding.doomed_us() + kDelayMax);
}

// The group may have forgotten that it connected other holders, even of contents that it does not have.
bool has_lost_links(const SharingPage& page) {
  const auto& links = page.splits().links();
  return std::ranges::count(links, metadata::kEveryGroup, &metadata::SplitLinks::Link::group) != 0;
}

std::vector<GroupId> links_of(const Holding& holding, const SharingPage& page) {
  std::vector<GroupId> groups(holding.copies().groups().begin(), holding.copies().groups().end());
  for (const auto& link : page.splits().links()) {
    if (holding.copies().since() < link.index()) groups.push_back(link.group());
  }
  return groups;
}

// What is known about one candidate.
struct HolderWalk {
  GcCandidate* entry = nullptr;
  WallMicros last_use = 0;
  std::vector<GroupId> linked = {};  // the other groups to ask, in the order in which they were found
  std::size_t asked = 0;             // of `linked`
  std::size_t neighbours = 0;        // the first of `linked`, to which the entry's own group has a link
  bool asks_all = false;
  bool all_are_neighbours = false;
  unsigned present = 0, neighbours_present = 0;
  bool is_open = true;  // the verdict is not final
  bool is_held = false;
  bool is_live = false;  // in another group

  void close(GcVerdict verdict) {
    if (std::exchange(is_open, false)) entry->verdict = verdict;
  }
  bool asks_others() const { return asks_all || !linked.empty(); }
  bool is_among_first(std::size_t count, GroupId group) const {
    return std::ranges::count(std::span(linked).first(count), group) != 0;
  }
};

class HolderSearch {
 public:
  HolderSearch(Context ctx, HolderSearchNeeds needs, const std::vector<GcCandidate*>& candidates)
      : ctx_(ctx), needs_(std::move(needs)) {
    for (GcCandidate* const candidate : candidates) walks_.push_back({.entry = candidate, .last_use = candidate->doomed_us});
    std::ranges::stable_sort(walks_, {}, [](const HolderWalk& walk) { return walk.entry->contents; });
    for (const GroupId group : needs_.table.groups) heirs_[group] = group;
    for (const metadata::RangeInfo& range : needs_.table.state.ranges()) {
      for (const GroupId ended : range.absorbed()) heirs_[ended] = range.group();
    }
  }

  task<Result<void>> run() {
    co_await ask_own_groups(&HolderSearch::take_own_links);
    for (HolderWalk& walk : walks_) {
      walk.asks_all = walk.asks_all || !is_tracked(walk.entry->contents, needs_.table.state);
      if (!walk.asks_others() || planted(Bug::collect_shared)) walk.close(GcVerdict::erase);
      if (walk.last_use > needs_.shared_due_us) walk.close(GcVerdict::too_young);
      if (walk.is_open) fence_us_ = std::max(fence_us_, walk.last_use + 1);
    }
    co_await follow_links();
    CO_CHECK(co_await ask_all_groups());
    for (HolderWalk& walk : walks_) {
      if (walk.is_live && walk.last_use > needs_.moved_due_us) walk.close(GcVerdict::too_young);
      if (!walk.is_open || !walk.is_held) continue;
      const unsigned degree = walk.all_are_neighbours ? walk.present : walk.neighbours_present;
      const bool connects_others = degree > 1 && !planted(Bug::collect_without_traces);
      walk.entry->keeps_trace = connects_others && is_tracked(walk.entry->contents, needs_.table.state);
      walk.close(GcVerdict::release);
    }
    if (!planted(Bug::collect_without_recheck)) co_await ask_own_groups(&HolderSearch::check_unchanged);
    for (HolderWalk& walk : walks_) walk.close(GcVerdict::erase);
    co_return Result<void>();
  }

 private:
  using Walks = std::vector<HolderWalk*>;  // ascending by contents
  using Take = void (HolderSearch::*)(HolderWalk&, GroupId, const Holding*, const SharingPage&);

  void check_unchanged(HolderWalk& walk, GroupId, const Holding* holding, const SharingPage&) {
    const bool is_same =
        holding != nullptr && holding->kind() == Holding::QUEUED && holding->doomed_us() == walk.entry->doomed_us;
    if (!is_same) walk.close(GcVerdict::undecided);
  }

  void take_own_links(HolderWalk& walk, GroupId group, const Holding* holding, const SharingPage& page) {
    check_unchanged(walk, group, holding, page);
    if (!walk.is_open) return;
    for (const GroupId named : links_of(*holding, page)) add_link(walk, named);
    if (walk.asks_others() && has_lost_links(page)) walk.asks_all = true;
    walk.last_use = last_use_of(*holding);
    walk.neighbours = walk.linked.size();
    walk.all_are_neighbours = walk.asks_all;
    walk.entry->links_changed_at = page.splits().changed_at();
  }

  void take_holding(HolderWalk& walk, GroupId group, const Holding* holding, const SharingPage& page) {
    if (has_lost_links(page)) walk.asks_all = walk.all_are_neighbours = true;
    if (holding == nullptr) return;
    GcCandidate& entry = *walk.entry;
    // Of the equal entries that a split leaves, the child's counts as older. It has fewer neighbours, and so needs no trace.
    const bool is_older = std::pair(last_use_of(*holding), entry.group) < std::pair(walk.last_use, group);
    if (holding->kind() == Holding::QUEUED && is_older && !planted(Bug::collect_out_of_order)) walk.close(GcVerdict::older_first);
    if (holding->kind() == Holding::TRACE) entry.traces.push_back(group);
    walk.is_held = walk.is_held || holding->kind() != Holding::TRACE;
    walk.is_live = walk.is_live || holding->kind() == Holding::LIVE;
    ++walk.present;
    // Contents travel only between groups that link to each other. A link that a child has inherited goes one way.
    bool links_back = false;
    for (const GroupId named : links_of(*holding, page)) {
      const auto heir = heirs_.find(named);
      links_back = links_back || heir == heirs_.end() || heir->second == entry.group;
      add_link(walk, named);
    }
    if (links_back && walk.is_among_first(walk.neighbours, group)) ++walk.neighbours_present;
  }

  void add_link(HolderWalk& walk, GroupId named) const {
    const auto heir = heirs_.find(named);
    walk.asks_all = walk.asks_all || heir == heirs_.end() || walk.linked.size() == kLinkedGroupsMax;
    if (walk.asks_all || heir->second == walk.entry->group || walk.is_among_first(walk.linked.size(), heir->second)) return;
    walk.linked.push_back(heir->second);
  }

  task<void> ask_own_groups(Take take) {
    std::map<GroupId, Walks> questions;
    for (HolderWalk& walk : walks_) {
      if (walk.is_open) questions[walk.entry->group].push_back(&walk);
    }
    return ask_each(std::move(questions), take);
  }

  task<void> follow_links() {
    for (;;) {
      std::map<GroupId, Walks> questions;
      for (HolderWalk& walk : walks_) {
        while (walk.is_open && walk.asked < walk.linked.size()) questions[walk.linked[walk.asked++]].push_back(&walk);
      }
      if (questions.empty()) co_return;
      co_await ask_each(std::move(questions), &HolderSearch::take_holding);
    }
  }

  // Also the groups that are split off meanwhile.
  task<Result<void>> ask_all_groups() {
    const auto needs_all = [](const HolderWalk& walk) { return walk.is_open && walk.asks_all; };
    const auto ask_one = [&](GroupId group) {
      Walks walks;
      for (HolderWalk& walk : walks_) {
        if (needs_all(walk) && walk.entry->group != group && !walk.is_among_first(walk.asked, group)) walks.push_back(&walk);
      }
      return ask(group, std::move(walks), &HolderSearch::take_holding);
    };
    std::set<GroupId> done;
    for (auto groups = needs_.table.groups; !groups.empty() && std::ranges::any_of(walks_, needs_all);) {
      done.insert(groups.begin(), groups.end());
      CO_CHECK(co_await metadata::cluster::for_each_group(groups, ask_one));
      CO_TRY(groups, co_await needs_.metadata.groups(ctx_));
      std::erase_if(groups, [&](GroupId group) { return done.contains(group); });
    }
    co_return Result<void>();
  }

  task<void> ask_each(std::map<GroupId, Walks> questions, Take take) {
    std::vector<GroupId> groups;
    groups.reserve(questions.size());
    for (const auto& [group, walks] : questions) groups.push_back(group);
    const auto ask_one = [&](GroupId group) { return ask(group, std::move(questions.at(group)), take); };
    const auto asked = co_await metadata::cluster::for_each_group(std::move(groups), ask_one);
    GABION_CHECK(asked.has_value(), "a group that fails ends only its own walks");
  }

  // Always succeeds: what depends on a group that fails stays undecided.
  task<Result<void>> ask(GroupId group, Walks walks, Take take) {
    for (std::span<HolderWalk*> left = walks; !left.empty();) {
      if (needs_.failures.contains(group) || needs_.is_stopping()) {
        for (HolderWalk* const walk : left) walk->close(GcVerdict::undecided);
        break;
      }
      const auto some = left.first(std::min(left.size(), kPagesPerQuestion * needs_.page_size));
      std::vector<ManifestId> ids;
      for (const HolderWalk* const walk : some) ids.push_back(walk->entry->contents);
      const auto page = co_await fence_and_read(group, std::move(ids));
      if (!page) {
        needs_.failures.add(group, page.error());
        continue;
      }
      for (HolderWalk* const walk : some) {
        const auto found = std::ranges::lower_bound(page->holdings(), walk->entry->contents, {}, &Holding::contents);
        const bool is_present = found != page->holdings().end() && found->contents() == walk->entry->contents;
        (this->*take)(*walk, group, is_present ? &*found : nullptr, *page);
      }
      left = left.subspan(some.size());
    }
    co_return Result<void>();
  }

  // A group never takes its fence back, so the time is that of an entry, whatever the clock here says.
  task<Result<SharingPage>> fence_and_read(GroupId group, std::vector<ManifestId> ids) {
    if (fence_us_ != 0 && !fenced_.contains(group)) {
      metadata::Command fence;
      fence.set_group(group);
      fence.mutable_refuse_copies()->set_begun_before_us(fence_us_);
      CO_TRY(const auto result, co_await needs_.metadata.commit(ctx_, std::move(fence)));
      if (result.outcome() != metadata::APPLIED) co_return Error(Errc::unavailable, "it cannot reject late copies now");
      fenced_.insert(group);
    }
    metadata::SharingRequest request;
    request.mutable_contents()->Add(ids.begin(), ids.end());
    co_return co_await needs_.metadata.sharing(ctx_, group, std::move(request));
  }

  const Context ctx_;
  const HolderSearchNeeds needs_;
  std::vector<HolderWalk> walks_;     // ascending by contents
  std::map<GroupId, GroupId> heirs_;  // the group that answers for each known number
  WallMicros fence_us_ = 0;           // 0 until the own links are read, which needs no fence
  std::set<GroupId> fenced_;
};

}  // namespace

void GroupFailures::add(GroupId group, const Error& error) {
  groups_.insert(group);
  if (first_) first_ = error.within(fmt::format("metadata group {}", group));
}

task<void> GroupFailures::for_each(std::vector<GroupId> groups, std::function<task<Result<void>>(GroupId)> step) {
  const auto attempt = [&](GroupId group) -> task<Result<void>> {
    if (contains(group)) co_return Result<void>();
    const auto done = co_await step(group);
    if (!done) add(group, done.error());
    co_return Result<void>();
  };
  const auto all = co_await metadata::cluster::for_each_group(std::move(groups), attempt);
  GABION_CHECK(all.has_value(), "failures are recorded, not returned");
}

task<Result<GroupTable>> GroupTable::read(Context ctx, metadata::Metadata& metadata) {
  GroupTable table;
  CO_TRY(table.groups, co_await metadata.groups(ctx));
  auto current = co_await metadata.cluster_state(ctx);
  if (!current && current.error().code != Errc::not_found) co_return current.error();
  if (current) table.state = std::move(current->state);
  co_return table;
}

task<Result<void>> find_holders(Context ctx, HolderSearchNeeds needs, std::vector<GcCandidate*> candidates) {
  if (!needs.table.was_split()) {
    for (GcCandidate* const candidate : candidates) candidate->verdict = GcVerdict::erase;
    co_return Result<void>();
  }
  HolderSearch search(ctx, std::move(needs), candidates);
  co_return co_await search.run();
}

task<Result<void>> begin_tracking(Context ctx, metadata::Metadata& metadata, const GroupTable& table) {
  metadata::Tracking tracking;
  tracking.set_first_group(table.state.last_group() + 1);
  const auto read_next_id = [&](GroupId group) -> task<Result<void>> {
    CO_TRY(const auto page, co_await metadata.sharing(ctx, group, metadata::SharingRequest()));
    tracking.add_first_ids(page.next_id());
    co_return Result<void>();
  };
  CO_TRY(auto groups, co_await metadata.groups(ctx));
  CO_CHECK(co_await metadata::cluster::for_each_group(std::move(groups), read_next_id));
  std::sort(tracking.mutable_first_ids()->begin(), tracking.mutable_first_ids()->end());
  const auto set_once = [&](metadata::ClusterState& state) -> Result<void> {
    if (!state.has_tracking()) *state.mutable_tracking() = tracking;
    return {};
  };
  CO_CHECK(co_await metadata::cluster::edit_state(metadata, ctx, set_once));
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
