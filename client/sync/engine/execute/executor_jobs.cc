// The executor's operations that run in the background.
#include <algorithm>
#include <utility>

#include "client/sync/engine/execute/executor.h"
#include "client/sync/engine/rules/restore_rule.h"
#include "client/sync/names.h"
#include "client/sync/source.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kSmallJobsMax = 4000;
constexpr std::size_t kLargeJobsMax = 1000;
constexpr std::size_t kSentMax = 8;
constexpr WallMicros kSettleMicros = 250'000;
constexpr WallMicros kCoarseSettleMicros = 2'100'000;  // FAT keeps times in steps of two seconds

bool is_comparison(Op::Type type) { return type == Op::Type::compare || type == Op::Type::compare_base; }

bool is_large_transfer(const Op& op) {
  if (op.type == Op::Type::download || is_comparison(op.type)) return op.item->remote->size > kSmallFileMax;
  const bool reads = op.type == Op::Type::hash || op.type == Op::Type::create || op.type == Op::Type::upload;
  return reads && op.item->local->stamp.size > kSmallFileMax;
}

void record_sent(Item& item, Sent sent) {
  if (planted(Bug::sync_forget_sent) && sent.change != Sent::Change::create) return;
  std::erase_if(item.sent, [&](Sent earlier) {
    earlier.at = sent.at;
    return earlier == sent;
  });
  if (item.sent.size() == kSentMax) item.sent.erase(item.sent.begin());
  item.sent.push_back(std::move(sent));
}

}  // namespace

WallMicros settles_at(const Stamp& stamp, WallMicros now) {
  const std::int64_t mtime_ns = stamp.attributes.mtime_ns;
  if (mtime_ns <= 0 || planted(Bug::sync_hash_fresh_files)) return 0;
  const auto written = static_cast<WallMicros>(mtime_ns / 1000);
  const WallMicros settle = mtime_ns % 1'000'000'000 == 0 ? kCoarseSettleMicros : kSettleMicros;
  return written > now + settle ? 0 : written + settle;
}

bool Executor::awaits_account(const Op& op) const {
  const bool stores = op.type == Op::Type::create || op.type == Op::Type::upload || op.type == Op::Type::move_in;
  return stores && ports_.feed.is_account_read_only();
}

bool Executor::has_room() const { return running_.size() - running_large_ < kSmallJobsMax; }

bool Executor::has_room_for(const Op& op) const {
  if (op.type < Op::Type::hash) return questions_ < kQuestionsMax;
  return running_large_ < kLargeJobsMax || !is_large_transfer(op) || (op.type == Op::Type::download && is_downloaded(*op.item));
}

void Executor::prepare_job(const Op& op) {
  Job job;
  job.key = op.item->key;
  if (op.type == Op::Type::hash || op.type == Op::Type::create || op.type == Op::Type::upload) {
    job.file = tree_.seen(op.item).value_or(Seen());
    job.size = job.file.stamp.size;
  }
  if (op.type == Op::Type::download || is_comparison(op.type)) {
    const Remote& remote = *op.item->remote;
    job.action = Job::Action::download;
    job.node = op.item->id;
    job.revision = remote.revision;
    job.content = remote.content;
    job.digest = remote.digest;
    job.size = remote.size;
    job.name = remote.place.name;
    job.locator = remote.locator;
    job.mtime_ns = remote.attributes.mtime_ns;
    if (is_comparison(op.type)) job.compared_digest = (op.other ? op.other : op.item)->local->digest;
    job.path = tree_.disk_path(*op.item);
    if (const ItemPtr twin = ports_.store.with_digest(remote.digest)) job.twin = tree_.seen(twin).value_or(Seen());
    if (const auto base = tree_.seen(op.item)) {
      job.file = *base;
      job.replaced_digest = op.item->local->digest;
    }
    if (op.type == Op::Type::compare_base) {
      job.revision = job.content = op.item->synced->content;  // unless it was moved, a version has its content's id
      job.twin = {};
    }
    if (is_comparison(op.type)) job.digest.clear();
  } else if (op.type != Op::Type::hash) {
    Item item = *op.item;
    describe_change(op, item, job);
    tree_.save(std::move(item));
  }
  const bool is_large = is_large_transfer(op);
  running_large_ += is_large ? 1 : 0;
  running_[job.key] = {job.action, is_large, job.file.stamp, job.content, op.type};
  if (op.type == Op::Type::upload) job.file.stamp.attributes = tree_.attributes_to_send(*op.item);
  jobs_.push_back(std::move(job));
}

// Fills in the request, and records it in the item.
void Executor::describe_change(const Op& op, Item& item, Job& job) {
  const Op::Type type = op.type;
  Sent sent;
  sent.at = ports_.clock.wall();
  const bool moves_within_disk = type == Op::Type::move_in && op.origin->address.disk == ports_.siblings->address().disk;
  if (item.id.empty() && !moves_within_disk) item.id = ports_.feed.new_id();
  job.node = moves_within_disk ? op.origin->node : item.id;
  if (item.remote) job.revision = item.remote->revision;
  Place target = !item.remote || type == Op::Type::move_remotely ? item.local->place : item.remote->place;
  if (!op.name.empty()) target.name = op.name;
  if (type == Op::Type::create || type == Op::Type::upload) {
    job.action = item.kind == Kind::folder ? Job::Action::make_folder : Job::Action::upload;
    job.digest = sent.digest = item.local->digest;
    sent.attributes = tree_.attributes_to_send(item);
    sent.change = type == Op::Type::create ? Sent::Change::create : Sent::Change::update;
    if (!item.remote || item.remote->kms_key.empty()) job.kms_key = op.origin ? op.origin->kms_key : item.local->kms_key;
    if (type == Op::Type::upload) {
      job.replaced_digest = item.remote->digest.empty() ? item.synced->digest : item.remote->digest;
      if (planted(Bug::sync_upload_unconditionally)) job.revision = "*";
    }
  } else if (type == Op::Type::move_in) {
    job.action = moves_within_disk ? Job::Action::move : Job::Action::move_in;
    job.source_disk = op.origin->address.disk;
    job.source_node = op.origin->node;
    job.revision = op.origin->revision;
    sent = {Sent::Change::move_in, {}, op.origin->base.digest, op.origin->base.remote_attributes, sent.at};
  } else if (type == Op::Type::delete_remotely) {
    job.action = Job::Action::remove;
    describe_deletion(item, job);
    if (!planted(Bug::sync_delete_without_cursor)) job.seen = ports_.store.setting(Setting::cursor);
    sent.change = Sent::Change::remove;
    if (planted(Bug::sync_delete_unconditionally)) {
      job.revision = "*";
      job.seen.clear();
    }
  } else {
    job.action = Job::Action::move;
    sent.change = Sent::Change::move;
    if (type == Op::Type::step_aside) target.name = free_name(Side::remote, item, target.parent, "moving");
    if (type == Op::Type::rename_remote_conflict) {
      target.name = free_name(Side::remote, item, target.parent, conflict_label(sent.at, "server"));
    }
  }
  if (const ItemPtr parent = tree_.get(target.parent)) {
    job.parent = parent->key == kRoot ? tree_.top_id() : parent->id;
    job.path = join_path(tree_.disk_path(*parent), target.name);
  }
  job.name = target.name;
  sent.place = std::move(target);
  // If this became the merge base, the local place would look like the user's move, and undo a colleague's.
  if (type != Op::Type::rename_remote_conflict) record_sent(item, std::move(sent));
}

// The same for everything below one deleted folder.
void Executor::describe_deletion(const Item& item, Job& job) {
  job.deletion = item.remote->revision;
  job.moves_away = item.gone && item.gone->is_moved;
  for (ItemPtr above = tree_.get(item.remote->place.parent); above && above->synced && above->remote && !above->local;
       above = tree_.get(above->remote->place.parent)) {
    job.deletion = above->remote->revision;
    if (job.moves_away || item.kind != Kind::file || !above->gone || !above->gone->is_moved) continue;
    // The user has taken some files out of the folder, and deleted it.
    Item folder = *above;
    folder.gone->is_moved = false;
    tree_.save(std::move(folder));
  }
}

bool Executor::collect() {
  bool changed_server = false;
  for (FinishedJob& done : ports_.jobs.take_finished()) {
    const Running& job = running_.at(done.key);
    finished_.push_back(done.key);
    const bool is_transfer = job.action == Job::Action::hash || job.action == Job::Action::download;
    changed_server |= !is_transfer || (job.action == Job::Action::download && !done.result);
    const ItemPtr item = tree_.get(done.key);
    if (done.result && job.action == Job::Action::download) {
      const auto [download, is_first] = downloads_.try_emplace(done.key);
      if (!is_first && download->second.staged.name != done.result->staged.name) ports_.files.discard(download->second.staged);
      download->second = {job.content, done.result->digest, done.result->staged};
    }
    if (!item) continue;
    if (done.result) {
      finish(job, *item, *std::move(done.result));
      continue;
    }
    if (job.type == Op::Type::move_in &&
        (done.is_forbidden || (job.action == Job::Action::move && done.result.error().code == Errc::invalid))) {
      handover_.note_refusal(done.key);
      continue;
    }
    if (done.is_id_taken && is_lost_node(*item)) {
      // Another computer has sent it again. Unless the feed shows it, it is in a place that this user cannot see.
      Item elsewhere = *item;
      elsewhere.local->hold = Hold::vanished;
      tree_.save(std::move(elsewhere));
      refused_.push_back(done.key);
      continue;
    }
    if (done.is_lost) {
      // Its absence must not count as a deletion, whatever the server has under its name by now.
      Item lost = *item;
      lost.local.reset();
      lost.synced.reset();
      lost.sent.clear();
      tree_.save(std::move(lost));
      continue;
    }
    if (const Errc code = done.result.error().code;
        job.type == Op::Type::compare_base && code != Errc::unavailable && code != Errc::cancelled) {
      finish(job, *item, {std::string(kStandInPrefix), {}});  // equal to nothing, so both versions are kept
      continue;
    }
    if (done.is_forbidden && set_aside_forbidden(job, *item)) {
      refused_.push_back(done.key);
      continue;
    }
    const bool is_repeated = failures_.find(*item).has_value();
    note_failure(job, *item, done);
    const bool sends_no_file =
        job.action == Job::Action::remove || (job.action == Job::Action::move && job.type != Op::Type::move_in);
    if (done.is_forbidden || (done.result.error().code == Errc::conflict && sends_no_file)) refused_.push_back(done.key);
    if (done.result.error().code != Errc::conflict || !item->local) continue;
    scanner_.mark(item->local->place.parent);
    if (is_repeated && job.action == Job::Action::upload) {
      // A write through a memory mapping need not change the stamp.
      Item unhashed = *item;
      unhashed.local->digest.clear();
      tree_.save(std::move(unhashed));
    }
  }
  return changed_server;
}

// A writer's move is never undone, as the work that follows would reach the old place.
void Executor::note_failure(const Running& job, const Item& item, const FinishedJob& done) {
  using enum Failures::Cause;
  if (!done.is_forbidden || job.action != Job::Action::move || is_reader())
    return failures_.add(item, done.result.error(),
                         done.is_forbidden                 ? forbidden
                         : job.action == Job::Action::hash ? local
                                                           : other);
  failures_.add(item, {Errc::denied,
                       "You may not move or rename it like this, so the move and your changes in it wait on this "
                       "computer. Move it back or elsewhere, or ask for the permission."});
}

bool Executor::set_aside_forbidden(const Running& job, const Item& item) {
  if (item.synced || planted(Bug::sync_retry_forbidden)) return false;
  if (job.type == Op::Type::create && item.local) {
    Item refused = item;
    refused.local->hold = Hold::forbidden;
    tree_.save(std::move(refused));
    return true;
  }
  // A hidden file that may not be deleted brings its folder back.
  const ItemPtr folder = job.type == Op::Type::delete_remotely && item.remote ? tree_.get(item.remote->place.parent) : nullptr;
  if (folder && !folder->local) unsync(*folder);
  return folder != nullptr;
}

void Executor::finish(const Running& job, const Item& before, JobOutput output) {
  if (job.action == Job::Action::hash) {
    if (!before.local || before.local->stamp != job.stamp) return;
    Item item = before;
    item.local->digest = std::move(output.digest);
    tree_.save(std::move(item));
  } else if (job.type == Op::Type::compare_base) {
    if (!before.synced || before.synced->content != job.content) return;
    Item item = before;
    item.synced->digest = std::move(output.digest);
    tree_.save(std::move(item));
  } else if (job.action == Job::Action::download) {
    if (!before.remote || before.remote->content != job.content || before.remote->digest == output.digest) return;
    Item item = before;
    item.remote->digest = std::move(output.digest);
    tree_.save(std::move(item));
  } else {
    failures_.remove(before.key);
  }
}

std::vector<Key> Executor::release() {
  // The node may keep its revision, and the same change by another client must not count as this one's.
  for (const Key key : std::exchange(refused_, {})) {
    const ItemPtr before = tree_.get(key);
    if (!before || before->sent.empty()) continue;
    Item item = *before;
    item.sent.pop_back();
    tree_.save(std::move(item));
  }
  for (const Key key : finished_) running_large_ -= running_.extract(key).mapped().is_large ? 1 : 0;
  return std::exchange(finished_, {});
}

void Executor::drop_unwanted_transfers() {
  const auto is_wanted = [&](Key key, const std::string& content) {
    const ItemPtr item = tree_.get(key);
    return item && item->queue == Queue::changed && item->remote && item->remote->content == content &&
           tree_.locate(Side::remote, *item).state == Location::State::included;
  };
  for (const auto& [key, job] : running_) {
    if (!job.is_large || is_comparison(job.type)) continue;
    const ItemPtr item = tree_.get(key);
    const bool is_unchanged = item && item->local && item->local->stamp == job.stamp;
    const bool is_undone =
        is_unchanged && job.action == Job::Action::upload && is_left_out(*item) && item->local->digest == item->synced->digest;
    if (job.action == Job::Action::download ? !is_wanted(key, job.content) : !is_unchanged || is_undone) ports_.jobs.cancel(key);
  }
  std::erase_if(downloads_, [&](const auto& entry) {
    if (is_busy(entry.first) || is_wanted(entry.first, entry.second.content)) return false;
    ports_.files.discard(entry.second.staged);
    return true;
  });
}

}  // namespace gabion::sync
