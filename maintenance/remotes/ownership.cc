#include "maintenance/remotes/ownership.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/check.h"
#include "common/ids.h"

namespace gabion::remotes {
namespace {

bool expects(const Owner& owner, const std::string& token) {
  return token == owner.token() || (!token.empty() && token == owner.next());
}

Error held_error(const Place& place, std::string_view reason) {
  return {Errc::denied, fmt::format("{} at {} is held: {}; see: gabion admin place ls", place.name, place.location(), reason)};
}

std::string refusal_of(const Place& place, const Standing& standing, const std::string& found) {
  if (standing.token == Standing::Token::own || standing.was_handed_over) return {};
  if (age_of(found).term > standing.next.term) {
    return "another cluster or copy of this one has taken it over, or the metadata was recovered without this node";
  }
  if (place.purpose != Purpose::tier) return {};
  return found.empty() ? "the bucket was emptied, or is another one"
                       : "a copy of the cluster uses it, or the cluster or the remote was put back";
}

}  // namespace

// `gabion recover-metadata` is a handover from the nodes that it fences off.
task<Result<std::uint64_t>> Ownership::term_of(Context ctx, Owner owner) {
  CO_TRY(const auto cluster, co_await metadata_.cluster_state(lagging(ctx)));
  co_return std::max<std::uint64_t>(owner.term(), cluster.state.recovered_us());
}

// conflict: the record has changed meanwhile.
task<Result<Standing>> Ownership::compare(Context ctx, const Place& place, Stored<Owner> owner, std::string found) {
  CO_TRY(const auto grant, co_await records_.read<Grant>(ctx, grant_record(place)));
  const TokenAge theirs = age_of(found), ours = age_of(owner.value.token());
  Standing out;
  CO_TRY(out.next.term, co_await term_of(ctx, owner.value));
  out.next.count = std::max({theirs.count, ours.count, age_of(owner.value.next()).count}) + 1;
  if (!expects(owner.value, found))
    out.token = found.empty() || theirs < ours ? Standing::Token::older : Standing::Token::foreign;
  out.was_handed_over = grant.value.handovers() > owner.value.handovers();
  if (out.was_handed_over) {
    out.next.term = std::max(out.next.term, theirs.term) + 1;
    owner.value.set_term(out.next.term);
    owner.value.set_handovers(grant.value.handovers());
    owner.value.set_token(found);
    owner.value.clear_next();
  }
  out.needs_renewal = out.token != Standing::Token::own || theirs.term < out.next.term;
  const std::string refusal = refusal_of(place, out, found);
  if (out.was_handed_over || refusal != owner.value.refusal()) {
    owner.value.set_refusal(refusal);
    CO_CHECK(co_await records_.replace(ctx, owner));
    CO_TRY(const auto written, co_await records_.read<Owner>(ctx, owner.key));
    if (written.value.SerializeAsString() == owner.value.SerializeAsString()) owner.revision = written.revision;
  }
  if (!refusal.empty()) co_return held_error(place, refusal);
  out.record = std::move(owner);
  co_return out;
}

task<Result<Standing>> Ownership::check(Context ctx, Place place, TokenFile file) {
  GABION_CHECK(place.needs_owner, "a place that is only read has no token");
  CO_TRY(const std::string reason, co_await holds_.reason(ctx, place));
  if (!reason.empty()) co_return held_error(place, reason);
  for (;;) {
    CO_TRY(const auto before, co_await records_.read<Owner>(ctx, owner_record(place)));
    CO_TRY(std::string found, co_await file.read());
    if (!expects(before.value, found)) {
      CO_TRY(const auto after, co_await records_.read<Owner>(ctx, before.key));
      if (after.revision != before.revision) continue;  // it was renewed meanwhile
    }
    auto standing = co_await compare(ctx, place, before, std::move(found));
    if (standing || standing.error().code != Errc::conflict) co_return standing;
  }
}

// The token is recorded, written, and recorded as written. In between both are valid, so no conditional write is needed.
task<Result<void>> Ownership::renew(Context ctx, Standing standing, TokenFile file) {
  Owner& owner = standing.record.value;
  GABION_CHECK(!standing.record.key.empty() && owner.refusal().empty(), "only the owner renews a token");
  if (owner.next().empty() || standing.token == Standing::Token::foreign) {
    owner.set_term(standing.next.term);
    owner.set_next(make_token(standing.next, Id<struct TokenTag>::random(rng_).to_hex()));
    const auto proposed = co_await records_.replace(ctx, standing.record);
    if (!proposed) co_return proposed.error().code == Errc::conflict ? Result<void>() : proposed;
  }
  CO_CHECK(co_await file.write(owner.next()));
  const auto confirm = [&owner](Owner& current) {
    if (current.next() != owner.next()) return;
    current.set_token(owner.next());
    current.clear_next();
  };
  co_return co_await records_.edit<Owner>(ctx, standing.record.key, confirm);
}

task<Result<void>> Ownership::contest(Context ctx, Place place, TokenFile file) {
  // A cluster that knows that it may be a clone leaves its original alone.
  CO_TRY(const std::string reason, co_await holds_.reason(ctx, place));
  if (!reason.empty()) co_return Result<void>();
  CO_TRY(const std::string found, co_await file.read());
  CO_TRY(const auto owner, co_await records_.read<Owner>(ctx, owner_record(place)));
  CO_TRY(const std::uint64_t term, co_await term_of(ctx, owner.value));
  const bool is_settled = owner.value.refusal().empty() || expects(owner.value, found) || age_of(found).term > term;
  if (is_settled || found.empty() || found.starts_with(kContestedPrefix)) co_return Result<void>();
  const std::string spoiled = make_token(age_of(found), Id<struct TokenTag>::random(rng_).to_hex());
  co_return co_await file.write(std::string(kContestedPrefix) + spoiled);
}

task<Result<std::string>> Ownership::refusal(Context ctx, Place place) {
  if (!place.needs_owner) co_return std::string();
  CO_TRY(std::string reason, co_await holds_.reason(ctx, place));
  if (!reason.empty()) co_return reason;
  CO_TRY(const auto owner, co_await records_.read<Owner>(ctx, owner_record(place)));
  if (owner.value.refusal().empty()) co_return std::string();
  CO_TRY(const auto grant, co_await records_.read<Grant>(ctx, grant_record(place)));
  co_return grant.value.handovers() > owner.value.handovers() ? std::string() : owner.value.refusal();
}

task<Result<void>> Ownership::check_known(Context ctx, Place place) {
  CO_TRY(const std::string reason, co_await refusal(ctx, place));
  if (!reason.empty()) co_return held_error(place, reason);
  co_return Result<void>();
}

}  // namespace gabion::remotes
