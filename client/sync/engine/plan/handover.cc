#include "client/sync/engine/plan/handover.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

// A move to another file system deletes the originals only when it has copied them all.
constexpr Duration kCopyPause = std::chrono::seconds(5);
constexpr Duration kCopyMax = std::chrono::minutes(30);
// An original that is deleted this soon after its copy was stored counts as moved too.
constexpr Duration kStoredLifetime = std::chrono::hours(1);

bool has_moved_version(const Remote& remote, const Sent& intent) {
  return remote.attributes == intent.attributes && (remote.digest.empty() || remote.digest == intent.digest);
}

}  // namespace

std::optional<Transit> Handover::transit_of(const Item& file) const {
  if (file.kind != Kind::file) return std::nullopt;
  if (file.local) {
    return Transit{is_unsent_file(file) ? Transit::Stage::arrived : Transit::Stage::stored, file.local->place.name,
                   file.local->stamp, file.local->digest};
  }
  if (!file.gone) return std::nullopt;
  // The user has moved it on, or back, while its node is still on the way here.
  if (const Sent* intent = find_sent(file, Sent::Change::move_in))
    return Transit{Transit::Stage::left, intent->place.name, file.gone->stamp, intent->digest};
  // What somebody else has filed elsewhere stays.
  const bool may_leave = file.synced && file.remote && file.remote->place == file.synced->place && !is_left_out(file);
  if (!may_leave || flow_ == Flow::download || flow_ == Flow::add) return std::nullopt;
  return Transit{Transit::Stage::left, file.synced->place.name, file.gone->stamp, file.synced->digest};
}

void Handover::describe(Key key, const ItemPtr& file, Siblings::News& news) {
  const TimePoint now = clock_.now();
  const std::optional<Transit> before = member_->own(key);
  std::optional<Transit> transit = file ? transit_of(*file) : std::nullopt;
  if (!file || file->synced) refused_.erase(key);
  if (transit) {
    if (file->remote || !file->sent.empty())
      std::ranges::copy(fingerprints_of(transit->name, transit->stamp), std::back_inserter(news.fingerprints));
    if (!file->synced && transit->digest.empty()) last_arrival_at_ = now;
    transit->since = before && before->stage == transit->stage ? before->since : now;
    if (find_sent(*file, Sent::Change::move_out) != nullptr && transit->stage == Transit::Stage::left) {
      transit->origin = std::make_shared<Origin>(
          Origin{member_->address(), file->id, file->remote->revision, file->remote->kms_key, *file->synced});
    }
    // Most files concern no other folder.
    const bool is_of_interest = transit->stage == Transit::Stage::stored
                                    ? before && before->stage != Transit::Stage::left && now < transit->since + kStoredLifetime
                                    : transit->stage == Transit::Stage::left || member_->may_have_synced(*transit, now);
    if (!is_of_interest) transit.reset();
  }
  if (before || transit) news.transits.emplace_back(key, std::move(transit));
}

void Handover::publish(TimePoint checked_at, bool is_busy) {
  constexpr std::size_t kPage = 1000;
  if (!has_told_all_ && !has_siblings()) return;
  Siblings::News news{.checked_at = checked_at, .is_busy = is_busy};
  if (!std::exchange(has_told_all_, true)) {
    tree_.collect_saved_files(&changed_);
    for (auto page = tree_.store().all(kRoot, kPage); !page.empty(); page = tree_.store().all(page.back()->key, kPage)) {
      for (const ItemPtr& item : page) describe(item->key, item, news);
    }
  }
  if (expires_at_ <= clock_.now()) {
    expires_at_ = clock_.now() + kStoredLifetime / 4;
    for (const Key key : member_->own_keys()) changed_.insert(key);
  }
  for (const Key key : std::exchange(changed_, {})) describe(key, tree_.get(key), news);
  member_->publish(news);
}

bool Handover::take_news() {
  const std::uint64_t version = member_ != nullptr ? member_->version() : 0;
  return std::exchange(known_version_, version) != version;
}

// Since they were told of the file, or with a `pause`, since files have stopped arriving here.
bool Handover::have_siblings_checked(Key key, Duration pause) {
  const std::optional<Transit> told = member_->own(key);
  if (!told) changed_.insert(key);
  if (changed_.contains(key)) return false;
  const TimePoint time =
      pause == Duration::zero() ? told->since : std::clamp(last_arrival_at_ + pause, told->since, told->since + kCopyMax);
  return time <= clock_.now() && member_->have_checked(time, clock_.now());
}

Op Handover::amend(const ItemPtr& item, Op op) {
  if (item->kind != Kind::file || op.type == Op::Type::expire_sent) return op;
  if (const Sent* intent = find_sent(*item, Sent::Change::move_in); intent != nullptr && item->remote)
    return finish_move(item, *intent);
  // Within one disk the node keeps its id, and so is another item than the file.
  const ItemPtr occupant = op.item != item ? op.item : op.other;
  if (item->remote && !item->synced && !item->local && occupant && occupant->id.empty()) {
    const Sent* intent = find_sent(*occupant, Sent::Change::move_in);
    if (intent != nullptr && has_moved_version(*item->remote, *intent)) return {Op::Type::adopt, item, occupant};
  }
  const bool is_new = op.type == Op::Type::create && op.item == item;
  if (const std::optional<Transit> transit =
          (is_new || (item->gone && item->synced)) && has_siblings() ? transit_of(*item) : std::nullopt) {
    op = is_new ? amend_target(*transit, std::move(op)) : amend_source(item, *transit, std::move(op));
  }
  // An upload gets another id, so a late move cannot be taken for it.
  const bool gives_up = op.type == Op::Type::create && find_sent(*op.item, Sent::Change::move_in) != nullptr;
  return gives_up ? Op{Op::Type::expire_sent, op.item} : op;
}

Op Handover::amend_source(const ItemPtr& file, const Transit& transit, Op op) {
  // In this order, as a sibling may publish in between.
  const bool have_checked = have_siblings_checked(file->key, Duration::zero());
  const std::optional<Transit> arrival = member_->counterpart(transit);
  if (!arrival)
    return !have_checked ? Op{Op::Type::await_siblings, file} : file->gone->is_moved ? Op{Op::Type::mark_deleted, file} : op;
  if (!file->gone->is_moved || find_sent(*file, Sent::Change::move_out) == nullptr) return {Op::Type::mark_moved, file};
  return arrival->stage == Transit::Stage::stored || planted(Bug::sync_delete_before_copy) ? op : Op{Op::Type::await_copy, file};
}

Op Handover::amend_target(const Transit& transit, Op op) {
  const ItemPtr file = op.item;
  if (!member_->may_have_synced(transit, clock_.now())) return op;
  const bool have_checked = have_siblings_checked(file->key, kCopyPause);
  const std::optional<Transit> source = member_->counterpart(transit);
  if (!source || !source->origin) {
    // A source that is paused makes no offer, and neither does one that has never got the node.
    const bool may_offer = source && member_->is_another_busy() && clock_.now() < source->since + Siblings::kPatience;
    return have_checked && !may_offer ? op : Op{Op::Type::await_siblings, file};
  }
  const Origin& origin = *source->origin;
  if (origin.address.server != member_->address().server) return op;
  op.origin = source->origin;
  const ItemPtr known = tree_.store().with_id(origin.node);
  const bool is_uploading = find_sent(*file, Sent::Change::create) != nullptr;
  if (!refused_.contains(file->key) && !is_uploading && !(known && known->synced)) op.type = Op::Type::move_in;
  return op;
}

// The server copies the oldest version first. It is done when the user's has arrived, or the source has lost the node.
Op Handover::finish_move(const ItemPtr& file, const Sent& intent) {
  const std::optional<Transit> transit =
      file->local && !has_moved_version(*file->remote, intent) && has_siblings() ? transit_of(*file) : std::nullopt;
  if (transit && member_->may_have_synced(*transit, clock_.now())) {
    if (!have_siblings_checked(file->key, Duration::zero())) return {Op::Type::await_siblings, file};
    if (member_->counterpart(*transit)) return {Op::Type::await_copy, file};
  }
  return {Op::Type::adopt, file, file};
}

}  // namespace gabion::sync
