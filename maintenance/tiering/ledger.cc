#include "maintenance/tiering/ledger.h"

#include <fmt/format.h>

#include "common/log.h"
#include "metadata/cluster/each_group.h"
#include "metadata/tiers.h"

namespace gabion::tiering {
namespace {

constexpr std::string_view kAbandonedRecords = "tiers/abandoned/";
constexpr std::string_view kContestedPrefix = "contested ";

std::string record_key(std::uint64_t tier, std::string_view name) { return fmt::format("tiers/{:016x}/{}", tier, name); }

bool expects(const Owner& owner, const std::string& token) {
  return token == owner.token() || (!token.empty() && token == owner.next());
}

}  // namespace

template <class Message>
task<Result<data::HealthRecords::Stored<Message>>> Ledger::read(Context ctx, std::uint64_t tier, std::string name) {
  CO_TRY(auto found, co_await records_.read<Message>(ctx, record_key(tier, name)));
  if (found.empty()) found.emplace_back().key = record_key(tier, name);
  co_return std::move(found.front());
}

template <class Message>
task<Result<Message>> Ledger::edit(Context ctx, std::uint64_t tier, std::string name, std::function<void(Message&)> change) {
  for (;;) {
    CO_TRY(auto stored, co_await read<Message>(ctx, tier, name));
    change(stored.value);
    const auto written = co_await records_.replace(ctx, stored.key, stored.revision, stored.value.SerializeAsString());
    if (written) co_return std::move(stored.value);
    if (written.error().code != Errc::conflict) co_return written.error();
  }
}

task<Result<void>> Ledger::check_token(Context ctx, Tier tier) {
  for (;;) {
    CO_TRY(const auto before, co_await read<Owner>(ctx, tier.id(), "owner"));
    CO_TRY(const std::string token, co_await remotes_.read_token(ctx, tier));
    if (expects(before.value, token)) co_return Result<void>();
    CO_TRY(const auto after, co_await read<Owner>(ctx, tier.id(), "owner"));
    if (after.revision != before.revision) continue;  // it was renewed meanwhile
    co_return Error(Errc::denied,
                    fmt::format("{} at {} is not as this cluster left it: {}", tier.storage_class(), metadata::location_of(tier),
                                token.empty() ? "the bucket was emptied, or is another one"
                                              : "a copy of the cluster uses it, or the cluster or the remote was put back"));
  }
}

task<Result<void>> Ledger::renew_token(Context ctx, Tier tier) {
  const std::function<void(Owner&)> propose = [this](Owner& owner) {
    if (owner.next().empty()) owner.set_next(BlockId::random(core_.deps.rng).to_hex());
  };
  CO_TRY(const Owner proposed, co_await edit(ctx, tier.id(), "owner", propose));
  CO_CHECK(co_await remotes_.write_token(ctx, tier, proposed.next()));
  const std::function<void(Owner&)> confirm = [&](Owner& owner) {
    if (owner.next() != proposed.next()) return;
    owner.set_token(owner.next());
    owner.clear_next();
  };
  CO_CHECK(co_await edit(ctx, tier.id(), "owner", confirm));
  co_return Result<void>();
}

task<Result<void>> Ledger::contest(Context ctx, Tier tier) {
  CO_TRY(const std::string token, co_await remotes_.read_token(ctx, tier));
  CO_TRY(const auto owner, co_await read<Owner>(ctx, tier.id(), "owner"));
  if (token.empty() || token.starts_with(kContestedPrefix) || expects(owner.value, token)) co_return Result<void>();
  co_return co_await remotes_.write_token(ctx, std::move(tier),
                                          std::string(kContestedPrefix) + BlockId::random(core_.deps.rng).to_hex());
}

task<Result<void>> Ledger::accept(Context ctx, Tier tier) {
  CO_TRY(const std::string token, co_await remotes_.read_token(ctx, tier));
  CO_CHECK(co_await order_verification(ctx, tier.id(), kUsualReadPercent));
  const std::function<void(Owner&)> take = [&](Owner& owner) {
    owner.set_token(token);
    owner.clear_next();
  };
  CO_CHECK(co_await edit(ctx, tier.id(), "owner", take));
  co_return co_await renew_token(ctx, std::move(tier));
}

task<void> Ledger::report(Context ctx, std::uint64_t tier, std::string work, Result<void> outcome) {
  auto stored = co_await read<Problem>(ctx, tier, "problem/" + work);
  if (!stored || (outcome && stored->revision == 0)) co_return;  // the next attempt reports again
  if (outcome) {
    co_await records_.erase(ctx, stored->key, stored->revision);
  } else if (stored->value.text() != outcome.error().message) {
    LOG(warn, "tiering", "work on a remote class fails, will retry", field("work", work),
        field("error", outcome.error().message));
    stored->value.set_text(outcome.error().message);
    stored->value.set_mismatch(outcome.error().code == Errc::denied);
    co_await records_.write(ctx, stored->key, stored->value.SerializeAsString());
  }
}

task<Result<std::vector<Problem>>> Ledger::problems(Context ctx, std::uint64_t tier) {
  CO_TRY(const auto found, co_await records_.read<Problem>(ctx, record_key(tier, "problem/")));
  std::vector<Problem> out;
  std::ranges::transform(found, std::back_inserter(out), &data::HealthRecords::Stored<Problem>::value);
  co_return out;
}

task<Result<Verification>> Ledger::verification(Context ctx, std::uint64_t tier) {
  CO_TRY(auto stored, co_await read<Verification>(ctx, tier, "verification"));
  co_return std::move(stored.value);
}

task<Result<void>> Ledger::order_verification(Context ctx, std::uint64_t tier, std::uint64_t read_percent) {
  const std::function<void(Verification&)> order = [=](Verification& stored) {
    stored.set_read_percent(std::max(read_percent, stored.ordered() > stored.done() ? stored.read_percent() : 0));
    stored.set_ordered(stored.ordered() + 1);
  };
  CO_CHECK(co_await edit(ctx, tier, "verification", order));
  co_return Result<void>();
}

task<Result<void>> Ledger::finish_verification(Context ctx, std::uint64_t tier, Verification result) {
  const std::function<void(Verification&)> finish = [&](Verification& stored) {
    result.set_ordered(stored.ordered());
    result.set_read_percent(stored.read_percent());
    stored = result;
  };
  CO_CHECK(co_await edit(ctx, tier, "verification", finish));
  co_return Result<void>();
}

task<Result<void>> Ledger::note_abandoned(Context ctx, Tier tier) {
  Abandoned record;
  record.set_location(metadata::location_of(tier));
  co_return co_await records_.write(ctx, fmt::format("{}{:016x}", kAbandonedRecords, tier.id()), record.SerializeAsString());
}

task<Result<std::vector<std::string>>> Ledger::abandoned_locations(Context ctx) {
  CO_TRY(const auto found, co_await records_.read<Abandoned>(ctx, std::string(kAbandonedRecords)));
  std::vector<std::string> out;
  std::ranges::transform(found, std::back_inserter(out), [](const auto& record) { return record.value.location(); });
  co_return out;
}

task<Result<void>> Ledger::forget(Context ctx, std::uint64_t tier) {
  CO_TRY(const auto all, co_await records_.read<Owner>(ctx, record_key(tier, "")));  // only their keys are used
  for (const auto& record : all) CO_CHECK(co_await records_.erase(ctx, record.key, record.revision));
  co_return Result<void>();
}

task<Result<std::map<std::uint64_t, metadata::TierTotal>>> read_totals(metadata::Metadata& metadata, Context ctx) {
  std::map<std::uint64_t, metadata::TierTotal> out;
  const metadata::cluster::GroupStep add = [&](metadata::GroupId group) -> task<Result<void>> {
    CO_TRY(const auto page, co_await metadata.tiering(ctx, group, metadata::TierRequest()));
    for (const metadata::TierTotal& total : page.totals()) {
      metadata::TierTotal& sum = out[total.tier()];
      sum.set_bytes(sum.bytes() + total.bytes());
      sum.set_stored_bytes(sum.stored_bytes() + total.stored_bytes());
      sum.set_waiting(sum.waiting() + total.waiting());
      sum.set_failing(sum.failing() + total.failing());
      if (!total.problem().empty()) sum.set_problem(total.problem());
    }
    co_return Result<void>();
  };
  CO_TRY(auto groups, co_await metadata.groups(ctx));
  CO_CHECK(co_await metadata::cluster::for_each_group(std::move(groups), add));
  co_return out;
}

}  // namespace gabion::tiering
