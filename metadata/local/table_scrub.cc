// Verifies every table of every copy of the metadata on this node, one at a time. Nothing else reads a standby copy, so damage in
// it would show only after the loss of the open one.
#include <algorithm>

#include "common/log.h"
#include "metadata/local/local_metadata.h"

namespace gabion::metadata {
namespace {

constexpr Duration kFirstScrub = std::chrono::minutes(1);
constexpr Duration kScrubInterval = std::chrono::days(7);
constexpr int kScrubRestFactor = 20;                             // times as long as the last table took
constexpr Duration kShortRest = std::chrono::milliseconds(200);  // does not wait for the next check_space()

}  // namespace

void LocalMetadata::continue_scrub() {
  const TimePoint now = options_.clock->now();
  if (!scrub_.due) scrub_.due = now + kFirstScrub;
  if (now < *scrub_.due) return;
  scrub_.due = TimePoint::max();
  spawn(options_.commit, gate_, "verification of a metadata table", scrub_table());
}

task<void> LocalMetadata::scrub_table() {
  const TimePoint began = options_.clock->now();
  const std::vector<LocalGroup*> open = groups();
  const auto next = std::ranges::lower_bound(open, scrub_.group, {}, &LocalGroup::id);
  if (next == open.end()) {
    scrub_ = {began + kScrubInterval, 0, 0, {}};
    co_return;
  }
  LocalGroup& group = **next;
  StateHost& host = group.state();
  if (group.id() != scrub_.group) scrub_ = {scrub_.due, group.id(), 0, {}};
  const Scrub at = scrub_;
  const auto table = co_await host.verify_next(at.drive, at.table);
  if (!table && table.error().code == Errc::would_block) {
    scrub_.due = began;
    co_return;
  }
  if (!table && table.error().code == Errc::corrupt) {
    co_await group.note_damage(host, at.drive, table.error().message);
    if (host.copy_needed()) node_->checkpoint_soon();
  } else if (!table) {
    LOG(warn, "metadata", "cannot verify a copy of the state", field("group", group.id()), field("drive", drive_name(at.drive)),
        field("error", table.error().message));
    node_->checkpoint_soon();  // which reports a copy that cannot be renewed
  }
  // checkpoint() may have restarted the pass.
  if (scrub_.group == at.group && scrub_.drive == at.drive && scrub_.table == at.table) {
    scrub_.table = table ? *table : std::string();
    if (scrub_.table.empty() && ++scrub_.drive == drives_.size()) scrub_ = {scrub_.due, group.id() + 1, 0, {}};
  }
  const TimePoint now = options_.clock->now();
  const Duration rest = (now - began) * kScrubRestFactor;
  if (rest <= kShortRest) co_await options_.clock->sleep(rest);
  scrub_.due = now + rest;
  continue_scrub();
}

}  // namespace gabion::metadata
