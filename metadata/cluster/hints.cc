#include "metadata/cluster/hints.h"

#include <algorithm>
#include <utility>

namespace gabion::metadata::cluster {

void HintBoard::set(Group& group, std::uint64_t quiet_after) {
  if (std::exchange(group.quiet_after, quiet_after) != quiet_after) group.sequence = ++sequence_;
}

void HintBoard::hear(const Heartbeat& heartbeat, TimePoint now) {
  for (const GroupReport& report : heartbeat.groups()) {
    if (!report.has_quiet_since()) continue;
    Group& group = groups_[report.group()];
    if (report.term() < group.term) continue;  // from a leader that does not know of its successor
    group.term = report.term();
    group.heard = now;
    group.no_repairs = report.no_repairs();
    set(group, report.quiet_since() + 1);
  }
}

void HintBoard::set_revisions(const Revisions& revisions, std::size_t groups, TimePoint asked) {
  revisions_ = revisions;
  asked_ = asked;
  std::size_t reporting = 0, without_repairs = 0;  // a group that was merged away stays silent
  for (auto& [id, group] : groups_) {
    if (asked - group.heard > kSilenceMax) set(group, 0);
    if (group.quiet_after != 0) ++reporting;
    if (group.quiet_after != 0 && group.no_repairs) ++without_repairs;
  }
  no_repairs_ = without_repairs == std::max(groups, reporting);
}

void HintBoard::add_to(HeartbeatReply& reply, std::uint64_t seen, TimePoint now) const {
  if (!revisions_) return;
  HintUpdate& update = *reply.mutable_hints();
  update.set_age_us(static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(now - asked_).count()));
  update.set_cluster_state(revisions_->cluster_state);
  update.set_records(revisions_->records);
  update.set_directory(revisions_->directory);
  update.set_sequence(sequence_);
  update.set_complete(seen == 0);
  update.set_no_repairs(no_repairs_);
  if (seen == sequence_) return;
  for (const auto& [id, group] : groups_) {
    if (group.sequence <= seen) continue;
    update.add_groups(id);
    update.add_quiet_after(group.quiet_after);
  }
}

void Hints::Quiet::set(std::uint64_t quiet_after) {
  if (std::exchange(after, quiet_after) != quiet_after) confirmed = 0;
}

void Hints::hear(const HeartbeatReply& reply, TimePoint sent) {
  const HintUpdate& update = reply.hints();
  const std::lock_guard lock(mutex_);
  seen_ = update.groups_size() == update.quiet_after_size() ? update.sequence() : 0;
  if (seen_ == 0) return;
  read_at_ = sent - std::chrono::microseconds(update.age_us());
  revisions_ = {update.cluster_state(), update.records(), update.directory()};
  directory_.set(update.directory() + 1);
  no_repairs_ = update.no_repairs();
  if (update.complete()) groups_.clear();
  for (int i = 0; i < update.groups_size(); ++i) groups_[update.groups(i)].set(update.quiet_after(i));
}

std::uint64_t Hints::seen() const {
  const std::lock_guard lock(mutex_);
  return seen_;
}

void Hints::note_commit() {
  const std::lock_guard lock(mutex_);
  committed_at_ = clock_.now();
}

bool Hints::has_revisions() const { return seen_ != 0 && read_at_ > committed_at_ && clock_.now() - read_at_ <= kLagMax; }

bool Hints::has_groups() const { return seen_ != 0 && clock_.now() - read_at_ <= HintBoard::kSilenceMax; }

std::optional<Revisions> Hints::revisions() const {
  const std::lock_guard lock(mutex_);
  return has_revisions() ? std::optional(revisions_) : std::nullopt;
}

bool Hints::is_directory_quiet(std::uint64_t since) const {
  const std::lock_guard lock(mutex_);
  return has_revisions() && directory_.covers(since);
}

bool Hints::is_quiet(GroupId group, std::uint64_t since) const {
  const std::lock_guard lock(mutex_);
  const auto known = groups_.find(group);
  return has_groups() && known != groups_.end() && known->second.covers(since);
}

bool Hints::may_have_repairs() const {
  const std::lock_guard lock(mutex_);
  return !has_groups() || !no_repairs_;
}

void Hints::confirm_directory(std::uint64_t position) {
  const std::lock_guard lock(mutex_);
  directory_.confirmed = position;
}

void Hints::confirm(GroupId group, std::uint64_t position) {
  const std::lock_guard lock(mutex_);
  groups_[group].confirmed = position;
}

}  // namespace gabion::metadata::cluster
