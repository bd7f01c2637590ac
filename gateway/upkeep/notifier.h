// Notifier tells one target the events of all buckets that want it told: at least once, and those of a key in their order. The
// journals of the buckets are the source, so nothing is lost when nodes die or the target is away, and the target is told when it
// comes back. Every node has a Notifier for each target; one of them works, and how far it is stands in records of group 0.
// Thread-safe, but for start() and stop(); everything handed in outlives it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/periodic.h"
#include "common/backoff.h"
#include "common/metrics.h"
#include "gateway/brokers/message.h"
#include "gateway/upkeep/claims.h"
#include "gateway/upkeep/events.h"
#include "gateway/upkeep/follower.h"
#include "gateway/usage/meter.h"

namespace gabion::gateway::upkeep {

class Notifier final : public Periodic {
 public:
  struct NotifierOptions {
    std::uint32_t node = 0;
    std::string target;  // its name
    std::vector<std::string> tenants;  // that may use it; none: all
    std::string region;
    OpaqueIds version_ids = {};
    usage::Meter* meter = nullptr;  // counts the messages that the target has taken as traffic of their bucket
    // Gives the target a message. Without an error it has it. too_large: it may take a smaller one. invalid: it refuses this
    // one, and may take those of other buckets.
    std::function<task<Result<void>>(std::string)> send;
    // For a broker, instead of `send` and with its errors. Without an error the broker has confirmed every message.
    std::function<task<Result<void>>(std::vector<brokers::Message>)> publish;
    std::size_t records_max = 200;                      // in a message
    Duration interval = std::chrono::seconds(1);        // between two looks for new events
    Duration directory = std::chrono::seconds(5);       // between two looks for buckets that want it told
    Duration first_pause = std::chrono::seconds(1);     // of a bucket after a failure; doubled with each further one
    Duration longest_pause = std::chrono::minutes(1);
  };
  Notifier(metadata::Metadata& metadata, Clock& clock, NotifierOptions options);

  void add_to(MetricsRegistry& registry) const;

 private:
  // How the delivery of a bucket's events goes.
  struct Progress {
    std::optional<Backoff> backoff;  // empty: the target took the last message
    TimePoint next_try = TimePoint::min();
    std::string page;       // the first entry of a page of which the target has taken only a part
    std::size_t taken = 0;  // of its wanted entries
    bool singly = false;    // a broker has failed on this page, and gets the rest one by one
    bool caught_up = false;  // the journals had nothing more, and no group has reported a change since
  };
  // A bucket with notifications.
  struct Subscription {
    std::uint64_t revision = 0;  // of the document that says what is wanted
    EventSource source;
    std::vector<Notification> wanted;  // of this target; none: they are for others
    bool deleted = false;
    Progress progress;
  };

  class Delivery;

  task<Result<void>> step(Context ctx) override;
  void elsewhere() override;
  task<Result<bool>> takes_post(Context ctx);
  task<Result<void>> look_for_buckets(Context ctx);
  task<bool> are_subscriptions_current(Context ctx);
  task<void> note_changes(Context ctx);
  task<Result<Subscription>> read_subscription(Context ctx, metadata::Bucket bucket);
  void take_document(const metadata::Document& document, Subscription& subscription) const;
  task<Result<void>> keep_subscription(Context ctx, metadata::BucketId bucket, const Subscription& subscription);
  std::optional<Subscription> recall_subscription(const Claims::Claim& claim) const;
  task<Result<void>> forget_others(Context ctx);
  task<Result<void>> tell(Context ctx, metadata::BucketId bucket, Subscription& subscription);
  task<Result<void>> send_tests(Context ctx, metadata::BucketId bucket, const Subscription& subscription, Told& told);
  task<Result<void>> send(metadata::BucketId bucket, Subscription& subscription, std::vector<metadata::JournalEntry> entries);
  task<Result<void>> publish(Context ctx, metadata::BucketId bucket, Subscription& subscription,
                             std::vector<metadata::JournalEntry> entries);
  task<Result<void>> send_one(metadata::BucketId bucket, const Subscription& subscription, const metadata::JournalEntry& entry,
                              std::string minio_message);
  task<Result<void>> to_webhook(metadata::BucketId bucket, const EventSource& source, std::string message);
  task<Result<void>> to_broker(metadata::BucketId bucket, const EventSource& source, std::vector<brokers::Message> messages);
  void meter_bytes(metadata::BucketId bucket, const EventSource& source, std::uint64_t bytes) const;
  Error back_off(Subscription& subscription, Error error);
  task<Result<void>> store_status(Context ctx);

  metadata::Metadata& metadata_;
  Clock& clock_;
  const NotifierOptions options_;
  Claims claims_;
  // On the executor of start().
  Post post_;
  Follower follower_;
  std::map<metadata::BucketId, Subscription> subscriptions_;
  std::set<std::string> subscribed_names_;  // of their buckets, as the metadata has them
  metadata::ChangePosition directory_;
  std::map<metadata::GroupId, metadata::ChangePosition> positions_;
  std::optional<TimePoint> looked_;
  bool away_ = false;              // in this cycle the target has failed, whatever the message
  std::size_t refused_bytes_ = 0;  // a message of this size is too large, until
  TimePoint refused_until_ = TimePoint::min();
  std::string last_failure_, lost_bucket_;
  Counter messages_;
  Counter losses_;
  Gauge failing_;
};

}  // namespace gabion::gateway::upkeep
