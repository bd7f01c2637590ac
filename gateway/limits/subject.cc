#include "gateway/limits/subject.h"

#include <utility>

namespace gabion::gateway::limits {
namespace {

// Whether what is let in, with the growth, fits into the share of what the limit leaves beside what is stored.
bool has_room(std::uint64_t limit, std::uint64_t stored, std::uint64_t let_in, std::uint64_t growth, unsigned shares) {
  const std::uint64_t left = (limit > stored ? limit - stored : 0) / shares;
  return growth <= left && let_in <= left - growth;
}

void add(Subjects::ByName& to, const Subjects::ByName& before, Subject subject) {
  if (subject.limits.ByteSizeLong() == 0) return;
  const SubjectPtr known = find(before, subject.id);
  subject.counters = known ? known->counters : std::make_shared<Counters>();
  std::string id = subject.id;
  to.emplace(std::move(id), std::make_shared<const Subject>(std::move(subject)));
}

}  // namespace

std::string bucket_name(std::string_view owner, std::string_view bucket) {
  return std::string(owner).append(":").append(bucket.substr(bucket.rfind(':') + 1));
}

bool Stored::begin(const iam::Limits& limits, const Amount& growth, unsigned shares) {
  const std::lock_guard lock(mutex_);
  const bool limited = limits.has_bytes() || limits.has_objects();
  if (limited && !known_) return false;
  const Amount here = let_in();
  const bool bytes = !limits.has_bytes() || growth.bytes == 0 ||
                     has_room(limits.bytes(), told_.bytes, here.bytes, growth.bytes, shares);
  const bool objects = !limits.has_objects() || growth.objects == 0 ||
                       has_room(limits.objects(), told_.objects, here.objects, growth.objects, shares);
  if (!bytes || !objects) return false;
  under_way_ += growth;
  return true;
}

bool Stored::fits(const iam::Limits& limits, const Amount& growth) const {
  const std::lock_guard lock(mutex_);
  if (!known_) return true;
  const Amount all = told_ + let_in();
  return (!limits.has_bytes() || growth.bytes == 0 || all.bytes <= limits.bytes()) &&
         (!limits.has_objects() || growth.objects == 0 || all.objects <= limits.objects());
}

Amount Stored::missing(const iam::Limits& limits, const Amount& growth) const {
  const std::lock_guard lock(mutex_);
  const Amount room{limits.has_bytes() && growth.bytes != 0 ? limits.bytes() : UINT64_MAX,
                    limits.has_objects() && growth.objects != 0 ? limits.objects() : UINT64_MAX, UINT64_MAX};
  return told_ + let_in() + growth - room;
}

void Stored::end(const Amount& growth) {
  const std::lock_guard lock(mutex_);
  under_way_ -= growth;
  since_ += growth;
}

void Stored::cancel(const Amount& growth) {
  const std::lock_guard lock(mutex_);
  under_way_ -= growth;
}

bool Stored::begin_reading() {
  const std::lock_guard lock(mutex_);
  before_ += std::exchange(since_, Amount());
  return before_.bytes != 0 || before_.objects != 0;
}

Amount Stored::end_reading(const Amount& told) {
  const std::lock_guard lock(mutex_);
  before_ = Amount();
  known_ = true;
  return std::exchange(told_, told);
}

std::optional<Amount> Stored::told() const {
  const std::lock_guard lock(mutex_);
  return known_ ? std::optional(told_) : std::nullopt;
}

Subjects::Subjects(const std::vector<iam::TenantPtr>& all, const Subjects& before) {
  for (const iam::TenantPtr& tenant : all) {
    const iam::TenantData& data = tenant->data();
    const std::string& owner = tenant->name();
    add(tenants, before.tenants, {Subject::Kind::tenant, owner, "tenant " + owner, data.tenant.limits(), {}});
    for (const auto& [name, user] : data.users.all()) {
      if (!user->has_limits()) continue;
      add(users, before.users, {Subject::Kind::user, user->id(), "user " + user->name(), user->limits(), {}});
    }
    for (const auto& [name, bucket] : data.buckets.all()) {
      add(buckets, before.buckets, {Subject::Kind::bucket, bucket_name(owner, name), "bucket " + name, bucket->limits(), {}});
    }
  }
}

std::vector<SubjectPtr> Subjects::with_quota() const {
  std::vector<SubjectPtr> out;
  for (const ByName* kind : {&tenants, &users, &buckets}) {
    for (const auto& [name, subject] : *kind) {
      if (subject->has_any_quota()) out.push_back(subject);
    }
  }
  return out;
}

}  // namespace gabion::gateway::limits
