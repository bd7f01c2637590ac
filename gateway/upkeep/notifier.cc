#include "gateway/upkeep/notifier.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "common/log.h"
#include "gateway/upkeep/broker_messages.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::string_view kWorker = "worker";  // says which node works; the other records are named after buckets
// Before a cursor's name, for the record of the bucket's subscription. It sorts first, so that it is erased first.
constexpr char kSubscribedMark = '+';
constexpr Duration kRefusedSizeLasts = std::chrono::minutes(10);
constexpr std::string_view kStatus = "status";  // a DeliveryStatus
constexpr std::size_t kFailureBytesMax = 600;
constexpr std::size_t kBacklogEntries = 1000;  // after so many of one bucket, the next cycle starts without a pause

// The entries before the first repeated key. A broker may reject one message and take the next, so two events of a key are never
// in flight together.
std::size_t distinct_keys(std::span<const metadata::JournalEntry> entries) {
  std::set<std::string_view> keys;
  while (keys.size() < entries.size() && keys.insert(entries[keys.size()].key()).second) {}
  return keys.size();
}

std::string subscribed_name(metadata::BucketId bucket) { return kSubscribedMark + Follower::cursor_name(bucket); }

std::optional<metadata::BucketId> subscribed_bucket(const std::string& name) {
  metadata::BucketId bucket = 0;
  if (name.starts_with(kSubscribedMark)) std::from_chars(name.data() + 1, name.data() + name.size(), bucket, 16);
  return name == subscribed_name(bucket) ? std::optional(bucket) : std::nullopt;
}

const metadata::Document* document_of(const metadata::Bucket& bucket) {
  for (const metadata::Document& document : bucket.documents()) {
    if (document.kind() == metadata::DOCUMENT_NOTIFICATION) return &document;
  }
  return nullptr;
}

}  // namespace

Notifier::Notifier(metadata::Metadata& metadata, Clock& clock, NotifierOptions options)
    : Periodic(clock, {"events/" + options.target, "event delivery failed, will retry", options.interval,
                       {std::bind_front(&Notifier::takes_post, this), [this] { return post_.leave(); }}, Duration::zero()}),
      metadata_(metadata),
      clock_(clock),
      options_(std::move(options)),
      claims_(metadata, clock, fmt::format("events/{}/", options_.target)),
      post_(claims_, clock, options_.node, std::string(kWorker)),
      follower_(metadata, claims_) {}

void Notifier::add_to(MetricsRegistry& registry) const {
  const std::string labels = fmt::format("target=\"{}\"", label_value(options_.target));
  registry.add("gabion_events_messages_total", "Notification messages delivered to targets.", labels, messages_);
  registry.add("gabion_events_failing", "1 while deliveries to the target fail; messages wait in the journals.",
               labels, failing_);
  registry.add("gabion_events_losses_total", "Times that a bucket's journal was trimmed before its events were delivered.",
               labels, losses_);
}

task<Result<bool>> Notifier::takes_post(Context ctx) {
  CO_CHECK(co_await look_for_buckets(ctx));
  const bool has_cursors = claims_.all().size() > claims_.all().count(kWorker);
  if (subscriptions_.empty() && !has_cursors) co_return false;
  CO_CHECK(co_await claims_.catch_up(lagging(ctx)));
  co_return co_await post_.is_mine(ctx);
}

void Notifier::elsewhere() {
  positions_.clear();
  failing_.set(0);
}

task<Result<void>> Notifier::step(Context ctx) {
  CO_CHECK(co_await forget_others(ctx));
  co_await note_changes(ctx);
  Result<void> outcome;
  away_ = false;
  for (auto& [bucket, subscription] : subscriptions_) {
    if (subscription.wanted.empty()) continue;
    CO_TRY(const bool still_mine, co_await post_.is_mine(ctx));
    if (!still_mine || stopping()) break;
    if (auto kept = co_await keep_subscription(ctx, bucket, subscription); !kept) outcome = std::move(kept);
    // A target that is away is asked once a cycle, and each time for a bucket whose own pause is over.
    if (away_ || subscription.progress.caught_up || clock_.now() < subscription.progress.next_try) continue;
    if (const auto told = co_await tell(ctx, bucket, subscription); !told && looked_) {
      const EventSource& source = subscription.source;
      outcome = told.error().within(fmt::format("bucket {}:{}", source.owner, source.bucket));
    }
  }
  const auto is_failing = [](const auto& one) { return one.second.progress.backoff.has_value(); };
  failing_.set(std::ranges::any_of(subscriptions_, is_failing) ? 1 : 0);
  if (!stopping()) CO_CHECK(co_await store_status(ctx));
  co_return outcome;
}

task<Result<void>> Notifier::store_status(Context ctx) {
  const Claims::Claim stored = claims_.find(kStatus);
  DeliveryStatus before, status;
  if (!before.ParseFromString(stored.value)) before.Clear();
  if (failing_.value() != 0) status.set_failure(last_failure_);
  status.set_lost_bucket(lost_bucket_.empty() ? before.lost_bucket() : lost_bucket_);
  const bool is_old_news = status.failure().empty() && lost_bucket_.empty();
  if (status.ByteSizeLong() != 0) status.set_node(is_old_news ? before.node() : options_.node);
  std::string value = status.SerializeAsString();
  if (stored.value != value) {
    if (value.empty()) co_return co_await claims_.erase(ctx, std::string(kStatus), stored.revision);
    CO_CHECK(co_await claims_.write(ctx, std::string(kStatus), stored.revision, std::move(value)));
  }
  lost_bucket_.clear();
  co_return Result<void>();
}

task<void> Notifier::note_changes(Context ctx) {
  std::vector<metadata::BucketId> buckets;
  for (const auto& [bucket, subscription] : subscriptions_) {
    if (!subscription.wanted.empty()) buckets.push_back(bucket);
  }
  const auto groups = co_await metadata_.groups_of(lagging(ctx), std::move(buckets));
  bool known = groups.has_value();
  ctx.may_lag = groups && groups->size() > metadata::kPolledGroupsMax;
  for (std::size_t i = 0; groups && i < groups->size(); ++i) {
    const metadata::GroupId group = (*groups)[i];
    const auto changed = co_await metadata_.changed_buckets(ctx, group, positions_[group]);
    known = known && changed && changed->known;
    if (!changed) continue;
    positions_[group] = changed->position;
    for (const metadata::BucketId bucket : changed->buckets) {
      if (const auto found = subscriptions_.find(bucket); found != subscriptions_.end()) found->second.progress.caught_up = false;
    }
  }
  if (known) co_return;
  for (auto& [bucket, subscription] : subscriptions_) subscription.progress.caught_up = false;
}

// --- Who wants what ---

// Whether the directory need not be read: no bucket with notifications has changed, and no deleted one is being followed.
task<bool> Notifier::are_subscriptions_current(Context ctx) {
  const auto changes = co_await metadata_.directory_changes(lagging(ctx), directory_);
  if (!changes) co_return false;
  directory_ = changes->position;
  const auto was_subscribed = [this](const std::string& name) { return subscribed_names_.contains(name); };
  const auto matters = [&](const metadata::Bucket& one) { return document_of(one) != nullptr || was_subscribed(one.name()); };
  if (!changes->known || std::ranges::any_of(changes->changed, matters)) co_return false;
  if (std::ranges::any_of(changes->removed, was_subscribed)) co_return false;
  if (!co_await claims_.catch_up(lagging(ctx))) co_return false;
  const auto is_unknown = [this](const auto& claim) {
    const auto bucket = subscribed_bucket(claim.first);
    return bucket && !subscriptions_.contains(*bucket);
  };
  const auto is_deleted = [](const auto& one) { return one.second.deleted; };
  co_return std::ranges::none_of(claims_.all(), is_unknown) && std::ranges::none_of(subscriptions_, is_deleted);
}

task<Result<void>> Notifier::look_for_buckets(Context ctx) {
  if (looked_ && clock_.now() - *looked_ < options_.directory) co_return Result<void>();
  if (co_await are_subscriptions_current(ctx)) {
    looked_ = clock_.now();
    co_return Result<void>();
  }
  const metadata::ChangePosition position = std::exchange(directory_, std::nullopt);  // an error must not lose the changes
  // In this order, a bucket that has a record and is not listed has been deleted.
  CO_CHECK(co_await claims_.catch_up(ctx));
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  std::map<metadata::BucketId, Subscription> subscriptions;
  std::set<metadata::BucketId> listed;
  std::set<std::string> names;
  for (const metadata::Bucket& bucket : buckets) {
    listed.insert(bucket.id());
    const metadata::Document* const document = document_of(bucket);
    if (document == nullptr) continue;
    names.insert(bucket.name());
    const auto known = subscriptions_.find(bucket.id());
    if (known != subscriptions_.end() && known->second.revision == document->revision()) {
      subscriptions.insert(*known);
      continue;
    }
    CO_TRY(subscriptions[bucket.id()], co_await read_subscription(ctx, bucket));
  }
  for (const auto& [name, claim] : claims_.all()) {
    const auto subscribed = subscribed_bucket(name);
    if (!subscribed || listed.contains(*subscribed)) continue;
    const metadata::BucketId bucket = *subscribed;
    auto recalled = recall_subscription(claim);
    if (!recalled) continue;
    if (const auto known = subscriptions_.find(bucket); known != subscriptions_.end())
      recalled->progress = known->second.progress;
    recalled->progress.caught_up = false;
    subscriptions.emplace(bucket, *std::move(recalled));
  }
  subscriptions_ = std::move(subscriptions);
  subscribed_names_ = std::move(names);
  directory_ = position;
  looked_ = clock_.now();
  co_return Result<void>();
}

task<Result<Notifier::Subscription>> Notifier::read_subscription(Context ctx, metadata::Bucket bucket) {
  Subscription subscription;
  subscription.source = {options_.region, bucket.name().substr(bucket.name().find(':') + 1), bucket.owner(),
                         options_.version_ids};
  const auto document = co_await metadata_.document(ctx, bucket.id(), metadata::DOCUMENT_NOTIFICATION);
  if (!document) co_return document.error();  // if it was removed meanwhile, the next look tells whether its bucket was too
  take_document(*document, subscription);
  co_return subscription;
}

void Notifier::take_document(const metadata::Document& document, Subscription& subscription) const {
  Notifications all;
  if (!all.ParseFromString(document.content())) {
    LOG(error, "events", "the notifications of a bucket cannot be read", field("tenant", subscription.source.owner),
        field("bucket", subscription.source.bucket));
  }
  subscription.revision = document.revision();
  subscription.progress.page.clear();
  subscription.wanted.clear();
  for (const Notification& notification : all.notifications()) {
    if (notification.target() == options_.target) subscription.wanted.push_back(notification);
  }
}

task<Result<void>> Notifier::keep_subscription(Context ctx, metadata::BucketId bucket, const Subscription& subscription) {
  Subscribed record;
  record.set_bucket(subscription.source.bucket);
  record.set_owner(subscription.source.owner);
  record.mutable_wanted()->Assign(subscription.wanted.begin(), subscription.wanted.end());
  std::string value = record.SerializeAsString();
  const Claims::Claim kept = claims_.find(subscribed_name(bucket));
  if (kept.value == value) co_return Result<void>();
  co_return co_await claims_.write(ctx, subscribed_name(bucket), kept.revision, std::move(value));
}

std::optional<Notifier::Subscription> Notifier::recall_subscription(const Claims::Claim& claim) const {
  Subscribed record;
  if (!record.ParseFromString(claim.value)) return std::nullopt;
  Subscription subscription;
  subscription.source = {options_.region, record.bucket(), record.owner(), options_.version_ids};
  subscription.wanted.assign(record.wanted().begin(), record.wanted().end());
  subscription.deleted = true;
  return subscription;
}

// How far buckets were told that want nothing told any more.
task<Result<void>> Notifier::forget_others(Context ctx) {
  auto others = claims_.all();
  others.erase(std::string(kWorker));
  others.erase(std::string(kStatus));
  for (const auto& [bucket, subscription] : subscriptions_) {
    if (subscription.wanted.empty()) continue;
    others.erase(Follower::cursor_name(bucket));
    others.erase(subscribed_name(bucket));
  }
  for (const auto& [name, claim] : others) CO_CHECK(co_await claims_.erase(ctx, name, claim.revision));
  co_return Result<void>();
}

// --- Telling ---

class Notifier::Delivery final : public Follower::Sink {
 public:
  Delivery(Notifier& notifier, Context ctx, metadata::BucketId bucket, Subscription& subscription)
      : notifier_(notifier), ctx_(ctx), bucket_(bucket), subscription_(subscription) {}

  task<Result<bool>> deliver(std::vector<metadata::JournalEntry> entries) override {
    entries_ += entries.size();
    // These entries may be for a configuration that is newer than the last look at the directory.
    const auto document = co_await notifier_.metadata_.document(ctx_, bucket_, metadata::DOCUMENT_NOTIFICATION);
    if (!document && document.error().code != Errc::not_found) co_return document.error();
    if (!document && !subscription_.deleted) {
      // The directory tells whether the subscription was removed, which ends its events, or its bucket, which does not.
      notifier_.looked_.reset();
      co_return document.error();
    }
    if (document && document->revision() != subscription_.revision) notifier_.take_document(*document, subscription_);
    entries = with_folder_moves(std::move(entries));
    std::erase_if(entries, [this](const metadata::JournalEntry& entry) {
      return std::ranges::none_of(subscription_.wanted, [&](const Notification& one) { return is_wanted(one, entry); });
    });
    if (entries.empty()) co_return false;
    Progress& progress = subscription_.progress;
    if (std::string page = entries.front().SerializeAsString(); page != progress.page) {
      progress.page = std::move(page);
      progress.taken = 0;
      progress.singly = false;
    }
    const bool one_each =
        notifier_.options_.publish || std::ranges::any_of(subscription_.wanted, &Notification::has_minio_region);
    if (one_each) CO_CHECK(co_await notifier_.publish(ctx_, bucket_, subscription_, std::move(entries)));
    else CO_CHECK(co_await notifier_.send(bucket_, subscription_, std::move(entries)));
    co_return true;
  }
  void expired(metadata::GroupId group, std::uint64_t cursor, std::uint64_t trimmed) override {
    notifier_.losses_.add();
    notifier_.lost_bucket_ = fmt::format("{}:{}", subscription_.source.owner, subscription_.source.bucket);
    LOG(error, "events", "events may be lost: the journal was trimmed before they were delivered",
        field("target", notifier_.options_.target), field("tenant", subscription_.source.owner),
        field("bucket", subscription_.source.bucket), field("group", group), field("after", cursor), field("until", trimmed));
  }
  bool stopping() const override { return notifier_.stopping(); }
  std::size_t entries() const { return entries_; }  // that the journals had

 private:
  Notifier& notifier_;
  Context ctx_;
  metadata::BucketId bucket_;
  Subscription& subscription_;
  std::size_t entries_ = 0;
};

task<Result<void>> Notifier::tell(Context ctx, metadata::BucketId bucket, Subscription& subscription) {
  if (!options_.tenants.empty() && std::ranges::count(options_.tenants, subscription.source.owner) == 0) {
    if (!subscription.deleted) {
      co_return back_off(subscription, Error(Errc::invalid, "add its tenant to events.tenants, or remove its subscription"));
    }
    subscription.wanted.clear();
    subscription.progress = Progress();
    co_return Result<void>();
  }
  CO_TRY(const auto groups, co_await follower_.read_groups(ctx, bucket));
  WallMicros since = UINT64_MAX;
  for (const Notification& notification : subscription.wanted) since = std::min<WallMicros>(since, notification.since_us());
  const Told start = std::ranges::min_element(subscription.wanted, {}, start_position)->start();
  CO_TRY(Told told, co_await follower_.cursor(ctx, bucket, since, groups, start));
  if (options_.send) CO_CHECK(co_await send_tests(ctx, bucket, subscription, told));
  Delivery delivery(*this, ctx, bucket, subscription);
  CO_TRY(const bool complete, co_await follower_.follow(ctx, bucket, std::move(told), groups, delivery));
  if (delivery.entries() >= kBacklogEntries) wake();
  if (!complete || delivery.entries() != 0 || stopping()) co_return Result<void>();
  if (subscription.deleted) {
    CO_TRY(const auto now, co_await follower_.read_groups(ctx, bucket));
    if (now != groups) co_return Result<void>();
    // The journal of a deleted bucket keeps no mark of what was trimmed. Events that waited and are gone were.
    if (subscription.progress.backoff) delivery.expired(0, 0, 0);
    subscription.wanted.clear();
  }
  subscription.progress = Progress();
  subscription.progress.caught_up = true;
  co_return Result<void>();
}

// Each is tried once: a target that does not understand it must not hold up the events of all buckets.
task<Result<void>> Notifier::send_tests(Context ctx, metadata::BucketId bucket, const Subscription& subscription, Told& told) {
  for (const Notification& notification : subscription.wanted) {
    if (!notification.has_test() || notification.since_us() <= told.tested_us()) continue;
    const auto sent = co_await to_webhook(bucket, subscription.source, test_message(subscription.source, notification));
    if (sent) messages_.add();
    else LOG(warn, "events", "cannot deliver a test event",
             field("target", options_.target), field("error", sent.error().message));
    told.set_tested_us(notification.since_us());
    CO_CHECK(co_await follower_.store(ctx, bucket, told));
  }
  co_return Result<void>();
}

// The wanted entries of one page, in as few messages as the target takes.
task<Result<void>> Notifier::send(metadata::BucketId bucket, Subscription& subscription,
                                  std::vector<metadata::JournalEntry> entries) {
  Progress& progress = subscription.progress;
  for (std::size_t count = options_.records_max; progress.taken < entries.size();) {
    if (stopping()) co_return Error(Errc::cancelled, "the node is stopping");
    count = std::min(count, entries.size() - progress.taken);
    const auto first = entries.begin() + static_cast<std::ptrdiff_t>(progress.taken);
    const std::vector<metadata::JournalEntry> part(first, first + static_cast<std::ptrdiff_t>(count));
    std::string message = event_message(subscription.source, subscription.wanted, part);
    const std::size_t size = message.size();
    if (count > 1 && size >= refused_bytes_ && clock_.now() < refused_until_) {
      count /= 2;
      continue;
    }
    const auto sent = co_await to_webhook(bucket, subscription.source, std::move(message));
    if (sent) {
      messages_.add();
      progress.taken += count;
      progress.backoff.reset();
    } else if (sent.error().code == Errc::too_large && count > 1) {
      refused_bytes_ = size;
      refused_until_ = clock_.now() + kRefusedSizeLasts;
    } else {
      co_return back_off(subscription, sent.error());
    }
  }
  co_return Result<void>();
}

// The wanted entries of one page, as one message each.
task<Result<void>> Notifier::publish(Context ctx, metadata::BucketId bucket, Subscription& subscription,
                                     std::vector<metadata::JournalEntry> entries) {
  Progress& progress = subscription.progress;
  while (progress.taken < entries.size()) {
    if (stopping()) co_return Error(Errc::cancelled, "the node is stopping");
    CO_TRY(const bool mine, co_await post_.is_mine(ctx));  // renews the lease: a page can take a round trip for each entry
    if (!mine) co_return Error(Errc::conflict, "another node has taken over the lease");
    const auto rest = std::span(entries).subspan(progress.taken);
    const std::size_t count = progress.singly || !options_.publish ? 1 : distinct_keys(rest);
    auto messages = co_await broker_messages(ctx, metadata_, bucket, subscription.source, subscription.wanted, rest.first(count));
    if (!messages) co_return back_off(subscription, messages.error());
    auto sending = options_.publish ? to_broker(bucket, subscription.source, *std::move(messages))
                                    : send_one(bucket, subscription, rest.front(), std::move(messages->front().body));
    if (const auto sent = co_await std::move(sending); !sent) {
      progress.singly = true;  // or each retry would repeat the neighbours of a rejected message
      if (sent.error().code == Errc::too_large && count > 1) continue;
      co_return back_off(subscription, sent.error());
    }
    messages_.add(count);
    progress.taken += count;
    progress.backoff.reset();
  }
  co_return Result<void>();
}

// To a webhook, in the format of the subscription that wants the entry.
task<Result<void>> Notifier::send_one(metadata::BucketId bucket, const Subscription& subscription,
                                      const metadata::JournalEntry& entry, std::string minio_message) {
  const auto first = std::ranges::find_if(subscription.wanted, [&](const Notification& one) { return is_wanted(one, entry); });
  const EventSource& source = subscription.source;
  std::string message = first->has_minio_region() ? std::move(minio_message) : event_message(source, {*first}, {entry});
  return to_webhook(bucket, source, std::move(message));
}

task<Result<void>> Notifier::to_webhook(metadata::BucketId bucket, const EventSource& source, std::string message) {
  const std::size_t bytes = message.size();
  CO_CHECK(co_await options_.send(std::move(message)));
  meter_bytes(bucket, source, bytes);
  co_return Result<void>();
}

task<Result<void>> Notifier::to_broker(metadata::BucketId bucket, const EventSource& source,
                                       std::vector<brokers::Message> messages) {
  std::size_t bytes = 0;
  for (const brokers::Message& message : messages) bytes += message.body.size();
  CO_CHECK(co_await options_.publish(std::move(messages)));
  meter_bytes(bucket, source, bytes);
  co_return Result<void>();
}

// The operator runs the targets, so failed attempts cost the tenant nothing.
void Notifier::meter_bytes(metadata::BucketId bucket, const EventSource& source, std::uint64_t bytes) const {
  if (options_.meter == nullptr) return;
  const std::string name = fmt::format("{}:{}", source.owner, source.bucket);
  options_.meter->count({.tenant = source.owner, .bucket = bucket, .name = name, .bytes_out = bytes});
}

Error Notifier::back_off(Subscription& subscription, Error error) {
  Progress& progress = subscription.progress;
  away_ = error.code != Errc::too_large && error.code != Errc::invalid;
  if (!progress.backoff) progress.backoff.emplace(options_.first_pause, options_.longest_pause);
  progress.next_try = clock_.now() + progress.backoff->next(clock_.now());
  // The target has written a part of this text, which reaches terminals.
  error.message.resize(std::min(error.message.size(), kFailureBytesMax));
  std::ranges::replace_if(error.message, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  const EventSource& source = subscription.source;
  last_failure_ = away_ ? error.message : fmt::format("bucket {}:{}: {}", source.owner, source.bucket, error.message);
  return error;
}

}  // namespace gabion::gateway::upkeep
