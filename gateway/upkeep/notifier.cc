#include "gateway/upkeep/notifier.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::string_view kWorker = "worker";  // says which node works; the other records are named after buckets
constexpr std::size_t kEntriesPerPage = 200;              // entries of a journal in one message
constexpr int kPagesAtOnce = 50;                // of one bucket, before it is another's turn
constexpr WallMicros kClocksDiffer = 60'000'000;  // of the nodes that write to a journal, by no more than this

std::string cursor_name(metadata::BucketId bucket) { return fmt::format("{:016x}", bucket); }

const metadata::Document* document_of(const metadata::Bucket& bucket) {
  for (const metadata::Document& document : bucket.documents()) {
    if (document.kind() == metadata::DOCUMENT_NOTIFICATION) return &document;
  }
  return nullptr;
}

Told::Journal* find_journal(Told& told, metadata::GroupId group) {
  for (Told::Journal& journal : *told.mutable_journals()) {
    if (journal.group() == group) return &journal;
  }
  return nullptr;
}

void set_sequence(Told& told, metadata::GroupId group, std::uint64_t sequence) {
  Told::Journal* journal = find_journal(told, group);
  if (journal == nullptr) journal = told.add_journals();
  journal->set_group(group);
  journal->set_sequence(sequence);
}

// Of a group that came since: it has the entries of its keys that its parent had, under the same numbers. Where it is not known
// any more whose child it is, more may be told twice.
std::uint64_t inherited_sequence(Told& told, metadata::GroupId group, const metadata::ClusterState& state) {
  std::uint64_t least = UINT64_MAX;
  for (const Told::Journal& journal : told.journals()) least = std::min(least, journal.sequence());
  for (const metadata::PendingSplit& split : state.splits()) {
    const Told::Journal* const parent = split.child() == group ? find_journal(told, split.parent()) : nullptr;
    if (parent != nullptr) return parent->sequence();
  }
  return least;
}

}  // namespace

Notifier::Notifier(metadata::Metadata& metadata, Clock& clock, NotifierOptions options)
    : metadata_(metadata),
      clock_(clock),
      options_(std::move(options)),
      background_(clock, options_.interval),
      claims_(metadata, clock, fmt::format("events/{}/", options_.target)),
      post_(claims_, clock, options_.node, std::string(kWorker)) {}

void Notifier::start(const Executor& executor) {
  background_.start(executor, [this] { return cycle(); });
}

task<void> Notifier::stop() {
  co_await background_.stop();
  co_await post_.leave();
}

void Notifier::add_to(MetricsRegistry& registry) const {
  const std::string labels = fmt::format("target=\"{}\"", label_value(options_.target));
  registry.add("gabion_events_messages_total", "Notification messages delivered to targets.", labels, messages_);
  registry.add("gabion_events_failing", "1 while deliveries to the target fail; messages wait in the journals.",
               labels, failing_);
}

task<void> Notifier::cycle() {
  Context ctx;
  ctx.priority = Priority::background;
  const auto done = co_await work(ctx);
  if (done || background_.stopping()) co_return;
  LOG(warn, "events", "event delivery failed, will retry",
      field("target", options_.target), field("error", done.error().message));
}

task<Result<void>> Notifier::work(Context ctx) {
  CO_CHECK(co_await look_for_buckets(ctx));
  if (followers_.empty()) co_return Result<void>();
  CO_CHECK(co_await claims_.catch_up(ctx));
  CO_TRY(const bool mine, co_await post_.is_mine(ctx));
  if (!mine || clock_.now() < next_try_) co_return Result<void>();
  CO_CHECK(co_await forget_others(ctx));
  Groups groups;
  CO_TRY(groups.all, co_await metadata_.groups(ctx));
  auto current = co_await metadata_.cluster_state(ctx);
  if (!current && current.error().code != Errc::not_found) co_return current.error();
  if (current) groups.state = std::move(current->state);
  Result<void> outcome;
  for (const auto& [bucket, follower] : followers_) {
    if (follower.wanted.empty()) continue;
    CO_TRY(const bool still_mine, co_await post_.is_mine(ctx));
    if (!still_mine || background_.stopping()) break;
    if (auto told = co_await tell(ctx, bucket, follower, groups); !told) outcome = std::move(told);
    if (clock_.now() < next_try_) break;  // else it is this bucket alone that cannot be told
  }
  co_return outcome;
}

// --- Who wants what ---

task<Result<void>> Notifier::look_for_buckets(Context ctx) {
  if (looked_ && clock_.now() - *looked_ < options_.directory) co_return Result<void>();
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  std::map<metadata::BucketId, Follower> followers;
  for (const metadata::Bucket& bucket : buckets) {
    const metadata::Document* const document = document_of(bucket);
    if (document == nullptr) continue;
    const auto known = followers_.find(bucket.id());
    if (known != followers_.end() && known->second.revision == document->revision()) {
      followers.insert(*known);
      continue;
    }
    CO_TRY(followers[bucket.id()], co_await read_follower(ctx, bucket));
  }
  followers_ = std::move(followers);
  looked_ = clock_.now();
  co_return Result<void>();
}

task<Result<Notifier::Follower>> Notifier::read_follower(Context ctx, metadata::Bucket bucket) {
  Follower follower;
  follower.source = {options_.region, bucket.name().substr(bucket.name().find(':') + 1), bucket.owner(), options_.version_ids};
  const auto document = co_await metadata_.document(ctx, bucket.id(), metadata::DOCUMENT_NOTIFICATION);
  if (!document && document.error().code == Errc::not_found) co_return follower;  // removed meanwhile
  if (!document) co_return document.error();
  Notifications all;
  if (!all.ParseFromString(document->content())) {
    LOG(error, "events", "the notifications of a bucket cannot be read", field("bucket", bucket.name()));
  }
  follower.revision = document->revision();
  for (const Notification& notification : all.notifications()) {
    if (notification.target() == options_.target) follower.wanted.push_back(notification);
  }
  co_return follower;
}

// How far buckets were told that want nothing told any more.
task<Result<void>> Notifier::forget_others(Context ctx) {
  auto others = claims_.all();
  others.erase(std::string(kWorker));
  for (const auto& [bucket, follower] : followers_) {
    if (!follower.wanted.empty()) others.erase(cursor_name(bucket));
  }
  for (const auto& [name, claim] : others) CO_CHECK(co_await claims_.erase(ctx, name, claim.revision));
  co_return Result<void>();
}

// --- Telling ---

task<Result<void>> Notifier::tell(Context ctx, metadata::BucketId bucket, const Follower& follower, const Groups& groups) {
  CO_TRY(Told told, co_await how_far(ctx, bucket, follower, groups));
  CO_CHECK(co_await send_tests(ctx, bucket, follower, told));
  for (const metadata::GroupId group : groups.all) {
    std::uint64_t sequence = find_journal(told, group)->sequence();
    for (int page = 0; page < kPagesAtOnce && !background_.stopping(); ++page) {
      CO_TRY(const auto entries, co_await metadata_.journal(ctx, group, bucket, sequence, kEntriesPerPage));
      if (entries.empty()) break;
      // Entries of keys that went to a new group meanwhile may be missing: these are told when that group is known.
      CO_TRY(const auto now, co_await metadata_.groups(ctx));
      if (now != groups.all) co_return Result<void>();
      std::string message = event_message(follower.source, follower.wanted, entries);
      const bool wanted = !message.empty();
      if (wanted) CO_CHECK(co_await send(std::move(message)));
      sequence = entries.back().sequence();
      const bool last = entries.size() < kEntriesPerPage || page + 1 == kPagesAtOnce;
      if (wanted || last) {
        set_sequence(told, group, sequence);
        CO_CHECK(co_await keep(ctx, cursor_name(bucket), told));
      }
      if (last) break;
    }
  }
  co_return Result<void>();
}

// Each is tried once: a target that does not understand it must not hold up the events of all buckets.
task<Result<void>> Notifier::send_tests(Context ctx, metadata::BucketId bucket, const Follower& follower, Told& told) {
  for (const Notification& notification : follower.wanted) {
    if (!notification.has_test() || notification.since_us() <= told.tested_us()) continue;
    const auto sent = co_await options_.send(test_message(follower.source, notification));
    if (sent) messages_.add();
    else LOG(warn, "events", "cannot deliver a test event",
             field("target", options_.target), field("error", sent.error().message));
    told.set_tested_us(notification.since_us());
    CO_CHECK(co_await keep(ctx, cursor_name(bucket), told));
  }
  co_return Result<void>();
}

// With every group in it.
task<Result<Told>> Notifier::how_far(Context ctx, metadata::BucketId bucket, const Follower& follower, const Groups& groups) {
  Told told;
  if (!told.ParseFromString(claims_.find(cursor_name(bucket)).value)) told.Clear();
  const bool is_new = told.journals().empty();
  for (const metadata::GroupId group : groups.all) {
    if (find_journal(told, group) != nullptr) continue;
    if (is_new) {
      CO_TRY(const std::uint64_t beginning, co_await find_beginning(ctx, bucket, follower, group));
      set_sequence(told, group, beginning);
    } else {
      set_sequence(told, group, inherited_sequence(told, group, groups.state));
    }
  }
  if (is_new) CO_CHECK(co_await keep(ctx, cursor_name(bucket), told));
  co_return told;
}

// The last entry of a journal that is older than all that is wanted. Journals are long, and nearly in the order of their times.
task<Result<std::uint64_t>> Notifier::find_beginning(Context ctx, metadata::BucketId bucket, const Follower& follower,
                                                     metadata::GroupId group) {
  WallMicros since = UINT64_MAX;
  for (const Notification& notification : follower.wanted) since = std::min<WallMicros>(since, notification.since_us());
  since -= std::min(since, kClocksDiffer);
  std::uint64_t before = 0, behind = UINT64_MAX;
  while (behind - before > 1) {
    const std::uint64_t middle = before + (behind - before) / 2;
    CO_TRY(const auto next, co_await metadata_.journal(ctx, group, bucket, middle, 1));
    if (next.empty() || next.front().time_us() >= since) behind = middle;
    else before = std::min<std::uint64_t>(next.front().sequence(), behind);
  }
  co_return before;
}

task<Result<void>> Notifier::keep(Context ctx, std::string name, const Told& told) {
  const std::uint64_t revision = claims_.find(name).revision;
  co_return co_await claims_.write(ctx, std::move(name), revision, told.SerializeAsString());
}

task<Result<void>> Notifier::send(std::string message) {
  const auto sent = co_await options_.send(std::move(message));
  failing_.set(sent ? 0 : 1);
  if (sent) {
    pause_ = Duration::zero();
    messages_.add();
    co_return sent;
  }
  pause_ = std::clamp(2 * pause_, options_.first_pause, options_.longest_pause);
  next_try_ = clock_.now() + pause_;
  co_return sent;
}

}  // namespace gabion::gateway::upkeep
