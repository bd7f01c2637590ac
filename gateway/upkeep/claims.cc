#include "gateway/upkeep/claims.h"

#include "common/log.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::size_t kClaimsPerPage = 1000;

}  // namespace

task<Result<void>> Claims::catch_up(Context ctx) {
  for (bool more = true; more;) {
    CO_TRY(metadata::RecordPage page, co_await metadata_.records(ctx, position_, kClaimsPerPage));
    if (page.anew) claims_.clear();
    for (metadata::Record& record : page.records) {
      if (!record.key().starts_with(prefix_)) continue;
      const std::string name = record.key().substr(prefix_.size());
      if (record.erased()) claims_.erase(name);
      else if (find(name).revision < record.revision()) {
        claims_[name] = Claim{std::move(*record.mutable_value()), record.revision(), clock_.now()};
      }
    }
    position_ = page.next;
    more = page.more;
  }
  co_return Result<void>();
}

Claims::Claim Claims::find(std::string_view name) const {
  const auto found = claims_.find(name);
  return found == claims_.end() ? Claim() : found->second;
}

task<Result<std::uint64_t>> Claims::change(Context ctx, std::uint64_t revision, metadata::Record record) {
  metadata::Command command;
  auto& change = *command.mutable_change_records();
  auto& check = *change.add_checks();
  check.set_key(record.key());
  check.set_revision(revision);
  *change.add_records() = std::move(record);
  CO_TRY(const auto result, co_await metadata_.commit(ctx, std::move(command)));
  if (result.outcome() == metadata::STALE) co_return Error(Errc::conflict, "another node has taken over the lease");
  if (result.outcome() != metadata::APPLIED) co_return Error(Errc::internal, "the metadata rejected a record");
  co_return result.revision();
}

task<Result<void>> Claims::write(Context ctx, std::string name, std::uint64_t revision, std::string value) {
  metadata::Record record;
  record.set_key(prefix_ + name);
  record.set_value(value);
  CO_TRY(const std::uint64_t written, co_await change(ctx, revision, std::move(record)));
  claims_[name] = Claim{std::move(value), written, clock_.now()};
  co_return Result<void>();
}

task<Result<void>> Claims::erase(Context ctx, std::string name, std::uint64_t revision) {
  metadata::Record record;
  record.set_key(prefix_ + name);
  record.set_erased(true);
  CO_CHECK(co_await change(ctx, revision, std::move(record)));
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

}  // namespace gabion::gateway::upkeep
