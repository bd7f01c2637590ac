// Limiter keeps tenants, their users and buckets to their quotas and rates, and lets requests of several tenants have their turns
// fairly. A request has one Permit, through which it asks for everything:
//
//   Permit permit(limiter);
//   CO_CHECK(co_await permit.begin(ctx, claim));          // over the rate of requests: exhausted
//   CO_CHECK(co_await permit.grow(ctx, growth));          // over a quota: too_large
//   co_await permit.pay(Permit::Direction::in, bytes);    // waits, as the bandwidth allows
//
// Limits are the cluster's. Of a rate each gateway gives an even share: clients that use one gateway alone get no more than that.
// Of what a quota leaves, each gives its share from what it knows; who wants more has the metadata asked first. So several
// gateways exceed a quota together only by what they let in while such a question is answered, each at most what was left.
//
// Who has no limits costs a look into an immutable view. Thread-safe, but for start() and stop(); it outlives its permits, and
// everything in the options outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/metrics.h"
#include "common/stop_flag.h"
#include "gateway/limits/readings.h"
#include "gateway/limits/turns.h"

namespace gabion::gateway::limits {

// Context::tenant of a tenant's requests. Never 0. Two tenants of the same number share their turns.
std::uint32_t tenant_number(std::string_view tenant);

class Limiter {
 public:
  struct Options {
    Options() = default;
    metadata::Metadata* metadata = nullptr;
    Clock* clock = nullptr;
    Executor executor;        // one thread, or a strand: where the metadata is asked what is stored
    std::size_t threads = 1;  // that serve requests
    std::size_t turns = Turns::kTogether;  // of each
    std::function<Duration()> worked = {};  // processor time of this process so far, over its processors; empty: not known
  };
  explicit Limiter(const Options& options);

  void start();
  task<void> stop();
  // The tenants as they are now, with all limits. Whoever calls it calls it from one task.
  void follow(const std::vector<iam::TenantPtr>& tenants);
  // How many gateways share the limits; at least one.
  void set_gateways(unsigned count) { gateways_.store(std::max(count, 1u), std::memory_order_relaxed); }

  std::shared_ptr<const Subjects> subjects() const { return subjects_.load(); }
  // What is stored is told anew to all subjects with a quota.
  task<Result<void>> read() { return readings_.read(subjects()->with_quota(), 0); }
  void add_to(MetricsRegistry& registry) const;

 private:
  friend class Permit;
  task<void> adjust_turns();

  metadata::Metadata& metadata_;
  Clock& clock_;
  const Executor executor_;
  const std::function<Duration()> worked_;
  std::atomic<std::shared_ptr<const Subjects>> subjects_;
  std::atomic<unsigned> gateways_{1};
  Turns turns_;
  Readings readings_;
  Counter over_quota_, over_rate_;
  Gate gate_;
  StopFlag stopping_;
};

// Whom a request concerns.
struct Claim {
  std::string_view sender;  // tenant that sends it; whose turn it is
  std::string_view owner;   // tenant whose bucket it is about, or the sender: whose limits count
  std::string_view user;    // id; empty: none
  std::string_view bucket;  // as the metadata calls it; empty: none
};

struct Growth {
  Amount amount;
  metadata::BucketId bucket = 0;
  // Of the object in whose place this comes, which therefore does not count any more; empty: none. Told once.
  std::string key;
  bool only_bucket = false;  // it comes from another bucket, so the tenant and the user have it already
};

// What a quota lacks for a request.
struct Shortage {
  Amount missing;
  std::uint64_t limit_bytes = 0;
  std::optional<std::string> writer;  // of a user's quota: only what this user has written counts
};
// Returns whether there may be room now.
using Reclaim = std::function<task<bool>(Shortage)>;

struct ByteQuota {
  std::uint64_t limit = 0, used = 0;
};

// For one request, on its task. Everything that it was given ends with it.
class Permit {
 public:
  enum class Direction { in, out };

  explicit Permit(Limiter* limiter) : limiter_(limiter) {}  // nullptr: everything is allowed
  Permit(const Permit&) = delete;
  Permit& operator=(const Permit&) = delete;
  ~Permit();

  // Waits for the turn of the request. exhausted: it is over a rate, or too many wait.
  task<Result<void>> begin(Context ctx, Claim claim);
  bool has_waited() const { return turn_.began() == Turns::Began::after_waiting; }
  bool is_shared() const { return turn_.began() != Turns::Began::alone; }  // for Context::shared
  // Whether grow() and confirm() have anything to look at.
  bool has_quota() const;
  // Before something is stored, as often as more comes. too_large: it is over a quota. unavailable: nobody knows what is stored.
  task<Result<void>> grow(Context ctx, Growth growth, Reclaim reclaim = {});
  // Gives back all that grow() has granted, of which nothing was stored.
  void release();
  // Before it is committed, when much time may have passed since: whether all still fits.
  task<Result<void>> confirm();
  // The quotas on bytes that bind the request, from a new reading. `bucket` is 0 if it has none.
  task<Result<std::vector<ByteQuota>>> byte_quotas(metadata::BucketId bucket);
  // Buckets are counted by the metadata as it makes one, so that their quotas are exact.
  void add_quotas(metadata::CreateBucket& create) const;
  void count_refusal();  // for a quota

  // While it waits for the client.
  void rest() { turn_.rest(); }
  void go_on() { turn_.go_on(); }
  bool has_bandwidth(Direction direction) const;
  task<void> pay(Direction direction, std::uint64_t bytes);

 private:
  struct Held {
    SubjectPtr subject;
    Amount amount;
  };
  double share(std::uint64_t limit) const;  // of this gateway
  // All of `wanted` or nothing; nullptr when it fits, else who has no room.
  const Subject* hold(const std::vector<Held>& wanted, unsigned shares);
  // All that the request has asked for, less what it takes the place of.
  task<Result<std::vector<Held>>> without_replaced(Context ctx);
  Error refuse(const Subject& subject);

  Limiter* const limiter_;
  Turns::Turn turn_;
  std::vector<SubjectPtr> subjects_;  // with limits, that the request concerns
  std::vector<Held> held_;
  Growth growth_;  // all so far
};

}  // namespace gabion::gateway::limits
