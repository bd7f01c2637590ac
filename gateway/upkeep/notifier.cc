#include "gateway/upkeep/notifier.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::string_view kWorker = "worker";  // says which node works; the other records are named after buckets

const metadata::Document* document_of(const metadata::Bucket& bucket) {
  for (const metadata::Document& document : bucket.documents()) {
    if (document.kind() == metadata::DOCUMENT_NOTIFICATION) return &document;
  }
  return nullptr;
}

}  // namespace

Notifier::Notifier(metadata::Metadata& metadata, Clock& clock, NotifierOptions options)
    : metadata_(metadata),
      clock_(clock),
      options_(std::move(options)),
      background_(clock, options_.interval),
      claims_(metadata, clock, fmt::format("events/{}/", options_.target)),
      post_(claims_, clock, options_.node, std::string(kWorker)),
      follower_(metadata, claims_) {}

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
  registry.add("gabion_events_losses_total", "Times that a bucket's journal was trimmed before its events were delivered.",
               labels, losses_);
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
  if (subscriptions_.empty()) co_return Result<void>();
  CO_CHECK(co_await claims_.catch_up(ctx));
  CO_TRY(const bool mine, co_await post_.is_mine(ctx));
  if (!mine || clock_.now() < next_try_) co_return Result<void>();
  CO_CHECK(co_await forget_others(ctx));
  CO_TRY(const auto groups, co_await follower_.read_groups(ctx));
  Result<void> outcome;
  for (const auto& [bucket, subscription] : subscriptions_) {
    if (subscription.wanted.empty()) continue;
    CO_TRY(const bool still_mine, co_await post_.is_mine(ctx));
    if (!still_mine || background_.stopping()) break;
    if (auto told = co_await tell(ctx, bucket, subscription, groups); !told) outcome = std::move(told);
    if (clock_.now() < next_try_) break;  // else it is this bucket alone that cannot be told
  }
  co_return outcome;
}

// --- Who wants what ---

task<Result<void>> Notifier::look_for_buckets(Context ctx) {
  if (looked_ && clock_.now() - *looked_ < options_.directory) co_return Result<void>();
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  std::map<metadata::BucketId, Subscription> subscriptions;
  for (const metadata::Bucket& bucket : buckets) {
    const metadata::Document* const document = document_of(bucket);
    if (document == nullptr) continue;
    const auto known = subscriptions_.find(bucket.id());
    if (known != subscriptions_.end() && known->second.revision == document->revision()) {
      subscriptions.insert(*known);
      continue;
    }
    CO_TRY(subscriptions[bucket.id()], co_await read_subscription(ctx, bucket));
  }
  subscriptions_ = std::move(subscriptions);
  looked_ = clock_.now();
  co_return Result<void>();
}

task<Result<Notifier::Subscription>> Notifier::read_subscription(Context ctx, metadata::Bucket bucket) {
  Subscription subscription;
  subscription.source = {options_.region, bucket.name().substr(bucket.name().find(':') + 1), bucket.owner(),
                         options_.version_ids};
  const auto document = co_await metadata_.document(ctx, bucket.id(), metadata::DOCUMENT_NOTIFICATION);
  if (!document && document.error().code == Errc::not_found) co_return subscription;  // removed meanwhile
  if (!document) co_return document.error();
  Notifications all;
  if (!all.ParseFromString(document->content())) {
    LOG(error, "events", "the notifications of a bucket cannot be read", field("bucket", bucket.name()));
  }
  subscription.revision = document->revision();
  for (const Notification& notification : all.notifications()) {
    if (notification.target() == options_.target) subscription.wanted.push_back(notification);
  }
  co_return subscription;
}

// How far buckets were told that want nothing told any more.
task<Result<void>> Notifier::forget_others(Context ctx) {
  auto others = claims_.all();
  others.erase(std::string(kWorker));
  for (const auto& [bucket, subscription] : subscriptions_) {
    if (!subscription.wanted.empty()) others.erase(Follower::cursor_name(bucket));
  }
  for (const auto& [name, claim] : others) CO_CHECK(co_await claims_.erase(ctx, name, claim.revision));
  co_return Result<void>();
}

// --- Telling ---

class Notifier::Delivery final : public Follower::Sink {
 public:
  Delivery(Notifier& notifier, const Subscription& subscription) : notifier_(notifier), subscription_(subscription) {}

  task<Result<bool>> deliver(std::vector<metadata::JournalEntry> entries) override {
    std::string message = event_message(subscription_.source, subscription_.wanted, entries);
    if (message.empty()) co_return false;
    CO_CHECK(co_await notifier_.send(std::move(message)));
    co_return true;
  }
  void expired(metadata::GroupId group, std::uint64_t cursor, std::uint64_t trimmed) override {
    notifier_.losses_.add();
    LOG(error, "events", "events may be lost: the journal was trimmed before they were delivered",
        field("target", notifier_.options_.target), field("tenant", subscription_.source.owner),
        field("bucket", subscription_.source.bucket), field("group", group), field("after", cursor), field("until", trimmed));
  }
  bool stopping() const override { return notifier_.background_.stopping(); }

 private:
  Notifier& notifier_;
  const Subscription& subscription_;
};

task<Result<void>> Notifier::tell(Context ctx, metadata::BucketId bucket, const Subscription& subscription,
                                  const Follower::Groups& groups) {
  WallMicros since = UINT64_MAX;
  for (const Notification& notification : subscription.wanted) since = std::min<WallMicros>(since, notification.since_us());
  CO_TRY(Told told, co_await follower_.cursor(ctx, bucket, since, groups));
  CO_CHECK(co_await send_tests(ctx, bucket, subscription, told));
  Delivery delivery(*this, subscription);
  co_return co_await follower_.follow(ctx, bucket, std::move(told), groups, delivery);
}

// Each is tried once: a target that does not understand it must not hold up the events of all buckets.
task<Result<void>> Notifier::send_tests(Context ctx, metadata::BucketId bucket, const Subscription& subscription, Told& told) {
  for (const Notification& notification : subscription.wanted) {
    if (!notification.has_test() || notification.since_us() <= told.tested_us()) continue;
    const auto sent = co_await options_.send(test_message(subscription.source, notification));
    if (sent) messages_.add();
    else LOG(warn, "events", "cannot deliver a test event",
             field("target", options_.target), field("error", sent.error().message));
    told.set_tested_us(notification.since_us());
    CO_CHECK(co_await follower_.store(ctx, bucket, told));
  }
  co_return Result<void>();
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
