// A Subject is what has limits: a tenant, one of its users, or a bucket. Its limits never change: who sets others makes another
// subject, which goes on with the same counters. Subjects are shared by all requests that they concern. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam/tenant_view.h"
#include "gateway/limits/token_bucket.h"

namespace gabion::gateway::limits {

struct Amount {
  std::uint64_t bytes = 0;
  std::uint64_t objects = 0;
  std::uint64_t buckets = 0;
  std::uint64_t upload_bytes = 0;  // of `bytes`, the parts of unfinished uploads; known only from readings
  Amount& operator+=(const Amount& other) {
    bytes += other.bytes;
    objects += other.objects;
    buckets += other.buckets;
    upload_bytes += other.upload_bytes;
    return *this;
  }
  Amount& operator-=(const Amount& other) {
    bytes -= std::min(bytes, other.bytes);
    objects -= std::min(objects, other.objects);
    buckets -= std::min(buckets, other.buckets);
    upload_bytes -= std::min(upload_bytes, other.upload_bytes);
    return *this;
  }
  friend Amount operator+(Amount a, const Amount& b) { return a += b; }
  friend Amount operator-(Amount a, const Amount& b) { return a -= b; }
};

// What a subject has stored, as far as this gateway knows: what the metadata told last, and what was let in here since that may
// not be in it yet. Nothing is forgotten before a reading of the metadata that began after it was over.
class Stored {
 public:
  // Counts `growth` as under way when it fits into a share of what the quota leaves. `shares`: into how many that is divided.
  // False also when nothing was told yet.
  bool begin(const iam::Limits& limits, const Amount& growth, unsigned shares);
  // Whether something that is under way still fits, with all else. True when nothing was told yet.
  bool fits(const iam::Limits& limits, const Amount& growth) const;
  // By how much the growth would exceed the quota.
  Amount missing(const iam::Limits& limits, const Amount& growth) const;
  void end(const Amount& growth);     // it may be stored now
  void cancel(const Amount& growth);  // it is certainly not

  // True: something was let in that no reading has included yet.
  bool begin_reading();
  // What the reading found; gives what the one before had.
  Amount end_reading(const Amount& told);
  std::optional<Amount> told() const;

 private:
  Amount let_in() const { return under_way_ + before_ + since_; }

  mutable std::mutex mutex_;
  bool known_ = false;
  Amount told_;
  Amount under_way_;
  Amount before_, since_;  // over, before the newest reading began and since
};

struct Counters {
  TokenBucket requests, in, out;
  Stored stored;
  std::atomic<bool> has_refused{false};  // the quota has refused a write here, which has not been reported yet
};

struct Subject {
  enum class Kind { tenant, user, bucket };
  Kind kind = Kind::tenant;
  std::string id;    // as Subjects sorts it
  std::string name;  // for people: "tenant acme"
  iam::Limits limits;
  std::shared_ptr<Counters> counters;
  // On what is written into buckets.
  bool has_quota() const {
    return limits.has_bytes() || limits.has_objects() || limits.has_soft_bytes() || limits.has_soft_objects();
  }
  bool has_any_quota() const { return has_quota() || limits.has_buckets() || limits.has_soft_buckets(); }
};
using SubjectPtr = std::shared_ptr<const Subject>;

// All subjects there are at one moment. Immutable.
struct Subjects {
  using ByName = std::map<std::string, SubjectPtr, std::less<>>;

  Subjects() = default;
  // Counters are taken over from `before`.
  Subjects(const std::vector<iam::TenantPtr>& tenants, const Subjects& before);

  ByName tenants;  // by name
  ByName users;    // by id
  ByName buckets;  // by bucket_name()
  bool empty() const { return tenants.empty() && users.empty() && buckets.empty(); }
  std::vector<SubjectPtr> with_quota() const;
};

// "acme:photos", from the name that the tenant has for its bucket or from that of the metadata. Who shares names with others has
// limits for those that are its own.
std::string bucket_name(std::string_view owner, std::string_view bucket);

// Gives nullptr where there is none.
inline SubjectPtr find(const Subjects::ByName& subjects, std::string_view name) {
  const auto found = subjects.find(name);
  return found == subjects.end() ? nullptr : found->second;
}

}  // namespace gabion::gateway::limits
