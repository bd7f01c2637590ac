#include "gateway/objects/listener.h"

#include <algorithm>
#include <map>
#include <utility>

#include "gateway/objects/change_watcher.h"
#include "gateway/objects/inner_call.h"
#include "gateway/objects/rules/catalog.h"
#include "metadata/lineage.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kListenedPerPage = 200;
constexpr Duration kListenerRetry = std::chrono::seconds(1);
constexpr std::uint64_t kBeyondJournal = UINT64_MAX - 1;

}  // namespace

struct Listener::State {
  explicit State(ChangeWatcher::Watch taken) : watch(std::move(taken)) {}
  ChangeWatcher::Watch watch;
  std::map<metadata::GroupId, std::uint64_t> cursors;  // the last sequence that was passed on
  metadata::GroupId last_read = 0;                     // groups take turns, so that a busy one does not hide the others
  bool caught_up = true;
};

Listener::Listener(const Layer& layer, const Call& call) : backend_(*layer.backend_), call_(call) {}

Listener::~Listener() = default;

task<Outcome<>> Listener::start() {
  if (backend_.companions.watcher == nullptr) co_return Failure(s3::kServiceUnavailable);
  state_ = std::make_unique<State>(backend_.companions.watcher->watch(call_.bucket.record.id()));
  CO_TRY(state_->cursors, co_await read_heads());
  co_return Outcome<>();
}

task<Outcome<Listener::Heads>> Listener::read_heads() {
  const metadata::BucketId bucket = call_.bucket.record.id();
  Heads heads;
  CO_TRY(const auto groups, answered(call_, co_await read_groups()));
  for (const metadata::GroupId group : groups) {
    CO_TRY(const auto page, answered(call_, co_await backend_.metadata.journal(call_.context, group, bucket, kBeyondJournal, 1)));
    heads[group] = std::max(page.head, page.trimmed);
  }
  co_return heads;
}

// A new group has its parent's entries of its keys, with the same sequences.
task<Result<void>> Listener::add_new_groups(std::vector<metadata::GroupId> groups) {
  auto& cursors = state_->cursors;
  const auto has_cursor = [&cursors](metadata::GroupId group) { return cursors.contains(group); };
  if (!std::ranges::all_of(groups, has_cursor)) {
    CO_TRY(const auto current, co_await backend_.metadata.cluster_state(call_.context));
    for (const metadata::GroupId group : groups) {
      const auto ancestor = metadata::predecessor_group(group, current.state, has_cursor);
      cursors.try_emplace(group, ancestor ? cursors[*ancestor] : 0);
    }
  }
  std::erase_if(cursors, [&](const auto& known) { return !std::ranges::binary_search(groups, known.first); });
  co_return Result<void>();
}

task<Result<std::vector<metadata::GroupId>>> Listener::read_groups() {
  return backend_.metadata.groups_of(call_.context, {call_.bucket.record.id()});
}

// The next page of any group; empty if none has one. not_found if entries were trimmed before they were read.
task<Result<Listener::Entries>> Listener::read() {
  CO_TRY(const auto groups, co_await read_groups());
  CO_CHECK(co_await add_new_groups(groups));
  auto turns = groups;
  std::ranges::rotate(turns, std::ranges::upper_bound(turns, state_->last_read));
  for (const metadata::GroupId group : turns) {
    state_->last_read = group;
    const std::uint64_t from = state_->cursors[group];
    CO_TRY(auto page, co_await backend_.metadata.journal(call_.context, group, call_.bucket.record.id(), from, kListenedPerPage));
    if (from < page.trimmed) co_return Error(Errc::not_found, "the journal was trimmed");
    const std::uint64_t reached = page.entries.empty() ? page.head : page.entries.back().sequence();
    if (reached <= from) continue;
    // The page may lack the entries of keys that went to a new group meanwhile. That group must first inherit this cursor.
    CO_TRY(const auto now, co_await read_groups());
    if (now != groups) co_return Error(Errc::moved, "a range was split");
    state_->cursors[group] = reached;
    if (!page.entries.empty()) co_return std::move(page.entries);
  }
  co_return Entries();
}

task<std::optional<Listener::Entries>> Listener::next(Duration patience) {
  const Standby standby(call_);
  const TimePoint until = backend_.clock.now() + patience;
  do {
    if (!state_->caught_up) {
      auto entries = co_await read();
      if (entries && !entries->empty()) co_return *std::move(entries);
      if (!entries && entries.error().code == Errc::not_found) co_return std::nullopt;
      state_->caught_up = entries.has_value();
    }
    const TimePoint wake = state_->caught_up ? until : std::min(until, backend_.clock.now() + kListenerRetry);
    const bool changed = co_await state_->watch.wait(wake);
    if (!changed && backend_.clock.now() < wake) co_return std::nullopt;
    if (changed) state_->caught_up = false;
  } while (backend_.clock.now() < until);
  co_return Entries();
}

}  // namespace gabion::gateway::objects
