#include "gateway/limits/limiter.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::limits {
namespace {

constexpr Duration kAdjustEvery = std::chrono::milliseconds(100);
constexpr Duration kAdjustIdleEvery = std::chrono::milliseconds(500);
constexpr int kReclaimAttempts = 64;  // while other requests take the room that was made
constexpr double kIdleShare = 0.02;  // of the processors

Readings::Options readings_of(const Limiter::Options& options, std::function<std::shared_ptr<const Subjects>()> subjects) {
  Readings::Options out;
  out.metadata = options.metadata;
  out.clock = options.clock;
  out.executor = options.executor;
  out.subjects = std::move(subjects);
  return out;
}

std::uint64_t bandwidth(const iam::Limits& limits, Permit::Direction direction) {
  return direction == Permit::Direction::in ? limits.bytes_in_per_second() : limits.bytes_out_per_second();
}

bool limits_growth(const Subject& subject, const Growth& growth) {
  return subject.has_quota() && (!growth.only_bucket || subject.kind == Subject::Kind::bucket);
}

}  // namespace

std::uint32_t tenant_number(std::string_view tenant) {
  std::uint32_t hash = 2166136261u;  // FNV-1a: http://www.isthe.com/chongo/tech/comp/fnv/
  for (const char c : tenant) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619u;
  return std::max(hash, 1u);
}

// --- Limiter ---

Limiter::Limiter(const Options& options)
    : metadata_(*options.metadata),
      clock_(*options.clock),
      executor_(options.executor),
      worked_(options.worked),
      subjects_(std::make_shared<const Subjects>()),
      turns_(*options.clock, options.threads, options.turns),
      readings_(readings_of(options, [this] { return subjects(); })) {}

void Limiter::start() {
  readings_.start();
  if (worked_) spawn(executor_, gate_, "adjust the turns", adjust_turns());
}

task<void> Limiter::stop() {
  stopping_.set();
  co_await gate_.close();
  co_await readings_.stop();
}

task<void> Limiter::adjust_turns() {
  for (double busy = 0; !stopping_;) {
    const TimePoint began = clock_.now();
    const Duration before = worked_();
    co_await stopping_.sleep(clock_, busy < kIdleShare && turns_.under_way() == 0 ? kAdjustIdleEvery : kAdjustEvery);
    if (stopping_) break;
    busy = std::chrono::duration<double>(worked_() - before) / (clock_.now() - began);
    turns_.adjust(busy);
  }
}

void Limiter::follow(const std::vector<iam::TenantPtr>& tenants) {
  subjects_.store(std::make_shared<const Subjects>(tenants, *subjects()));
}

void Limiter::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_limits_refused_total", "Requests refused by limits.", "limit=\"quota\"", over_quota_);
  registry.add("gabion_limits_refused_total", "Requests refused by limits.", "limit=\"rate\"", over_rate_);
  registry.add("gabion_turns_under_way", "Requests in progress, excluding those waiting for their clients.", "",
               [this] { return double(turns_.under_way()); });
  registry.add("gabion_turns_waiting", "Requests queued for admission because their tenant has more in progress than others.", "",
               [this] { return double(turns_.waiting()); });
}

// --- Permit ---

Permit::~Permit() {
  if (!held_.empty()) limiter_->readings_.note_written(growth_.bucket);
  for (const Held& held : held_) held.subject->counters->stored.end(held.amount);
}

task<Result<void>> Permit::begin(Context ctx, Claim claim) {
  if (limiter_ == nullptr) co_return Result<void>();
  const auto all = limiter_->subjects();
  if (!all->empty()) {
    for (auto subject : {find(all->tenants, claim.owner), find(all->users, claim.user),
                         find(all->buckets, bucket_name(claim.owner, claim.bucket))}) {
      if (subject) subjects_.push_back(std::move(subject));
    }
  }
  const TimePoint now = limiter_->clock_.now();
  for (const SubjectPtr& subject : subjects_) {
    const std::uint64_t limit = subject->limits.requests_per_second();
    if (limit == 0 || subject->counters->requests.take(now, share(limit))) continue;
    limiter_->over_rate_.add();
    co_return Error(Errc::exhausted, fmt::format("the request rate of {} is over its limit", subject->name));
  }
  ctx.tenant = tenant_number(claim.sender);
  CO_TRY(turn_, co_await limiter_->turns_.take(ctx));
  co_return Result<void>();
}

double Permit::share(std::uint64_t limit) const {
  return static_cast<double>(limit) / limiter_->gateways_.load(std::memory_order_relaxed);
}

const Subject* Permit::hold(const std::vector<Held>& wanted, unsigned shares) {
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const Held& one = wanted[i];
    if (one.subject->counters->stored.begin(one.subject->limits, one.amount, shares)) continue;
    for (std::size_t j = 0; j < i; ++j) wanted[j].subject->counters->stored.cancel(wanted[j].amount);
    return one.subject.get();
  }
  held_.insert(held_.end(), wanted.begin(), wanted.end());
  return nullptr;
}

task<Result<void>> Permit::grow(Context ctx, Growth growth, Reclaim reclaim) {
  std::vector<Held> wanted;
  for (const SubjectPtr& subject : subjects_) {
    if (limits_growth(*subject, growth)) wanted.push_back({subject, growth.amount});
  }
  growth_.amount += growth.amount;
  growth_.bucket = growth.bucket;
  growth_.only_bucket = growth.only_bucket;
  if (!growth.key.empty()) growth_.key = std::move(growth.key);
  if (hold(wanted, limiter_->gateways_.load(std::memory_order_relaxed)) == nullptr) co_return Result<void>();
  CO_TRY(wanted, co_await without_replaced(ctx));
  for (int attempt = 1;; ++attempt) {
    const auto read = co_await limiter_->readings_.read(subjects_, growth_.bucket);
    if (!read) co_return read.error().within("cannot check quota, usage is unavailable").as(Errc::unavailable);
    for (const Held& held : std::exchange(held_, {})) held.subject->counters->stored.cancel(held.amount);
    const Subject* const full = hold(wanted, 1);
    if (full == nullptr) co_return Result<void>();
    if (!reclaim || attempt == kReclaimAttempts) co_return refuse(*full);
    Shortage shortage;
    const Amount amount = std::ranges::find(wanted, full, [](const Held& held) { return held.subject.get(); })->amount;
    shortage.missing = full->counters->stored.missing(full->limits, amount);
    shortage.limit_bytes = full->limits.bytes();
    if (full->kind == Subject::Kind::user) shortage.writer = full->id;
    const bool may_fit = co_await reclaim(std::move(shortage));
    if (!may_fit) co_return refuse(*full);
  }
}

void Permit::release() {
  for (const Held& held : std::exchange(held_, {})) held.subject->counters->stored.cancel(held.amount);
  growth_ = Growth();
}

// A user gets back only what he has written himself.
task<Result<std::vector<Permit::Held>>> Permit::without_replaced(Context ctx) {
  Result<metadata::Object> old = Error(Errc::not_found, "nothing is replaced");
  if (!growth_.key.empty()) {
    old = co_await limiter_->metadata_.object(ctx, growth_.bucket, growth_.key, metadata::Metadata::With::version);
  }
  if (!old && old.error().code != Errc::not_found) co_return old.error();
  std::vector<Held> out;
  for (const SubjectPtr& subject : subjects_) {
    if (!limits_growth(*subject, growth_)) continue;
    out.push_back({subject, growth_.amount});
    if (!old || old->version.delete_marker()) continue;
    if (subject->kind == Subject::Kind::user && old->version.writer() != subject->id) continue;
    out.back().amount -= Amount{old->version.size(), 1};
  }
  co_return out;
}

Error Permit::refuse(const Subject& subject) {
  count_refusal();
  subject.counters->has_refused = true;
  std::string message = fmt::format("The quota of {} has too little room for this.", subject.name);
  const std::uint64_t upload_bytes = subject.counters->stored.told().value_or(Amount()).upload_bytes;
  if (upload_bytes != 0 && subject.limits.has_bytes()) {
    message += fmt::format(" Unfinished uploads take {} of it. Abort those that are no longer needed, or ask the operator to run "
                           "`gabion admin bucket abort-uploads`.",
                           format_size(upload_bytes));
  }
  return {Errc::too_large, std::move(message)};
}

task<Result<void>> Permit::confirm() {
  const auto full = [this]() -> const Subject* {
    for (const Held& held : held_) {
      if (!held.subject->counters->stored.fits(held.subject->limits, held.amount)) return held.subject.get();
    }
    return nullptr;
  };
  if (full() == nullptr) co_return Result<void>();
  const auto read = co_await limiter_->readings_.read(subjects_, growth_.bucket);
  if (!read) co_return read.error().within("cannot check quota, usage is unavailable").as(Errc::unavailable);
  if (const Subject* const subject = full()) co_return refuse(*subject);
  co_return Result<void>();
}

task<Result<std::vector<ByteQuota>>> Permit::byte_quotas(metadata::BucketId bucket) {
  std::vector<SubjectPtr> limited = subjects_;
  std::erase_if(limited, [](const SubjectPtr& subject) { return !subject->limits.has_bytes(); });
  std::vector<ByteQuota> out;
  if (limited.empty()) co_return out;
  CO_CHECK(co_await limiter_->readings_.read(limited, bucket));
  for (const SubjectPtr& subject : limited) {
    out.push_back({subject->limits.bytes(), subject->counters->stored.told().value_or(Amount()).bytes});
  }
  co_return out;
}

void Permit::add_quotas(metadata::CreateBucket& create) const {
  for (const SubjectPtr& subject : subjects_) {
    if (!subject->limits.has_buckets()) continue;
    if (subject->kind == Subject::Kind::tenant) create.set_owner_quota(subject->limits.buckets());
    if (subject->kind == Subject::Kind::user) create.set_maker_quota(subject->limits.buckets());
  }
}

void Permit::count_refusal() {
  if (limiter_ != nullptr) limiter_->over_quota_.add();
}

bool Permit::has_quota() const {
  return std::any_of(subjects_.begin(), subjects_.end(), [](const SubjectPtr& subject) { return subject->has_quota(); });
}

bool Permit::has_bandwidth(Direction direction) const {
  return std::any_of(subjects_.begin(), subjects_.end(),
                     [&](const SubjectPtr& subject) { return bandwidth(subject->limits, direction) != 0; });
}

task<void> Permit::pay(Direction direction, std::uint64_t bytes) {
  const TimePoint now = limiter_->clock_.now();
  Duration wait{};
  for (const SubjectPtr& subject : subjects_) {
    const std::uint64_t limit = bandwidth(subject->limits, direction);
    if (limit == 0) continue;
    TokenBucket& bucket = direction == Direction::in ? subject->counters->in : subject->counters->out;
    wait = std::max(wait, bucket.borrow(now, share(limit), static_cast<double>(bytes)));
  }
  if (wait > Duration::zero()) co_await limiter_->clock_.sleep(wait);
}

}  // namespace gabion::gateway::limits
