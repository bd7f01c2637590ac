#include "gateway/upkeep/claims.h"

#include "common/log.h"

namespace gabion::gateway::upkeep {

// A copy that lags must not undo what this node has written since.
void Claims::take(const metadata::RecordFollower::Records& records, metadata::RecordFollower::Version version) {
  if (version == seen_) return;
  if (version.reloads != seen_.reloads) {
    claims_.clear();
    seen_.revision = 0;
  }
  std::erase_if(claims_, [&](const auto& claim) {
    return claim.second.revision <= version.revision && !records.contains(prefix_ + claim.first);
  });
  for (auto it = records.lower_bound(prefix_); it != records.end() && it->first.starts_with(prefix_); ++it) {
    const metadata::Record& record = it->second;
    if (record.revision() <= seen_.revision) continue;
    Claim& claim = claims_[it->first.substr(prefix_.size())];
    if (claim.revision < record.revision()) claim = Claim{record.value(), record.revision(), clock_.now()};
  }
  seen_ = version;
}

task<Result<void>> Claims::catch_up(Context ctx) { return records_.look(ctx, std::bind_front(&Claims::take, this)); }

Claims::Claim Claims::find(std::string_view name) const {
  const auto found = claims_.find(name);
  return found == claims_.end() ? Claim() : found->second;
}

task<Result<void>> Claims::write(Context ctx, std::string name, std::uint64_t revision, std::string value) {
  metadata::Record record;
  record.set_key(prefix_ + name);
  record.set_value(value);
  CO_TRY(const std::uint64_t written, co_await records_.change(ctx, std::move(record), revision));
  claims_[name] = Claim{std::move(value), written, clock_.now()};
  co_return Result<void>();
}

task<Result<void>> Claims::erase(Context ctx, std::string name, std::uint64_t revision) {
  metadata::Record record;
  record.set_key(prefix_ + name);
  record.set_erased(true);
  CO_CHECK(co_await records_.change(ctx, std::move(record), revision));
  claims_.erase(name);
  co_return Result<void>();
}

bool Post::is_free() const {
  const Claims::Claim known = claims_.find(name_);
  // What this node wrote before it died is its own as well.
  return known.value.empty() || known.value == self_ || claims_.is_given_up(known);
}

task<Result<void>> Post::erase(Context ctx) {
  CO_CHECK(co_await claims_.catch_up(ctx));
  co_return co_await claims_.erase(ctx, name_, claims_.find(name_).revision);
}

task<Result<bool>> Post::is_mine(Context ctx) {
  const Claims::Claim known = claims_.find(name_);
  const bool mine = revision_ != 0 && known.revision == revision_;
  if (mine && clock_.now() - known.heard < Claims::kRenewal) co_return true;
  if (!is_free()) co_return false;
  const auto taken = co_await claims_.write(ctx, name_, known.revision, self_);
  if (!taken && taken.error().code != Errc::conflict) co_return taken.error();
  if (taken) revision_ = claims_.find(name_).revision;
  co_return taken.has_value();
}

task<void> Post::leave() {
  if (revision_ == 0 || claims_.find(name_).revision != revision_) co_return;
  Context ctx;
  ctx.deadline = clock_.now() + std::chrono::seconds(1);
  const auto left = co_await claims_.write(ctx, name_, revision_, "");
  if (!left) LOG(debug, "upkeep", "cannot release a lease; another node will take over in a minute",
                 field("post", name_), field("error", left.error().message));
}

Where under_lease(metadata::Metadata& metadata, Clock& clock, std::uint32_t node, std::string prefix, std::string name,
                  std::function<bool()> has_work) {
  const auto lease = std::make_shared<Lease>(metadata, clock, node, std::move(prefix), std::move(name));
  const auto is_here = [lease, &clock, has_work = std::move(has_work)](Context) -> task<Result<bool>> {
    if (!has_work()) co_return false;
    co_return co_await lease->hold({.deadline = clock.now() + Claims::kRenewal});
  };
  return {is_here, [lease] { return lease->post.leave(); }, std::chrono::seconds(2)};
}

task<Result<bool>> Lease::hold(Context ctx) {
  CO_CHECK(co_await claims.catch_up(ctx));
  co_return co_await post.is_mine(ctx);
}

}  // namespace gabion::gateway::upkeep
