#include "server/admin/backup/places_api.h"

#include <fmt/format.h>

#include <array>
#include <set>

#include "common/for_each_index.h"
#include "maintenance/remotes/places.h"
#include "server/admin/backup/place_documents.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {
namespace {

struct PlaceCall : AdminCall {
  remotes::Places& places;
  std::vector<std::string> notes = {};
};

// Several rules may name one bucket.
task<Result<std::vector<remotes::Place>>> distinct_places(remotes::Places& places, Context ctx) {
  CO_TRY(auto all, co_await places.list(ctx));
  std::ranges::stable_partition(all, &remotes::Place::is_active);
  std::set<std::string> seen;
  std::erase_if(all, [&](const remotes::Place& place) { return !seen.insert(place.name + " " + place.location()).second; });
  co_return all;
}

task<Result<doc::Place>> describe_place(remotes::Places& places, Context ctx, const remotes::Place& place) {
  doc::Place out;
  out.name = place.name;
  out.location = place.location();
  CO_TRY(out.held_because, co_await places.ownership().refusal(ctx, place));
  if (!place.needs_owner) out.state = doc::PlaceState::reading;
  if (!out.held_because.empty()) out.state = doc::PlaceState::held;
  CO_TRY(const remotes::Findings found, co_await places.findings(ctx, place));
  out.hazards.assign(found.hazards().begin(), found.hazards().end());
  out.notes.assign(found.notes().begin(), found.notes().end());
  co_return out;
}

task<Result<doc::PlaceList>> list_places(PlaceCall& call) {
  CO_TRY(const auto all, co_await distinct_places(call.places, call.ctx));
  doc::PlaceList out;
  CO_TRY(out.rehearsal, co_await call.places.ownership().holds().is_rehearsal(call.ctx));
  for (const remotes::Place& place : all) {
    CO_TRY(out.items.emplace_back(), co_await describe_place(call.places, call.ctx, place));
  }
  out.notes = std::move(call.notes);
  co_return out;
}

task<Result<doc::PlaceList>> check_places(PlaceCall& call) {
  CO_TRY(call.notes, co_await probe_places(call.places, call.ctx, remotes::kProbeTime));
  co_return co_await list_places(call);
}

task<Result<doc::PlaceList>> take_place_over(PlaceCall& call, doc::PlaceTakeOver given) {
  CO_TRY(auto named, co_await distinct_places(call.places, call.ctx));
  std::erase_if(named, [&](const remotes::Place& place) { return place.name != given.name || !place.needs_owner; });
  if (named.empty()) {
    co_return Error(Errc::not_found,
                    fmt::format("'{}' is not a target that the cluster writes to; see: gabion admin place ls", given.name));
  }
  CO_TRY(call.notes, co_await call.places.take_over(call.ctx, std::move(named)));
  co_return co_await list_places(call);
}

constexpr std::array kPlaceRoutes = {route_to<PlaceCall, list_places>(doc::kListPlaces),
                                     route_to<PlaceCall, check_places>(doc::kCheckPlaces),
                                     route_to<PlaceCall, take_place_over>(doc::kTakePlaceOver)};

}  // namespace

AdminRoutes PlacesApi::routes() { return routes_with(kPlaceRoutes, {.is_strict = true}, places_); }

task<Result<void>> PlacesApi::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto all, co_await distinct_places(places_, ctx));
  for (const remotes::Place& place : all) {
    // A remote class reports the same as TIER_MISMATCH and TIER_FAILING.
    if (!place.is_active || place.purpose == remotes::Purpose::tier) continue;
    CO_TRY(const doc::Place shown, co_await describe_place(places_, ctx, place));
    const std::string what = fmt::format("{} at {}", shown.name, shown.location);
    for (const std::string& hazard : shown.hazards) {
      view.reported.push_back({Health::warn, "PLACE_UNSAFE", fmt::format("{} is unsafe: {}", what, hazard),
                               "remove the cause, then: gabion admin place check"});
    }
    if (shown.state != doc::PlaceState::held) continue;
    CO_TRY(const bool rehearses, co_await places_.ownership().holds().is_rehearsal(ctx));
    view.reported.push_back(
        {Health::warn, "PLACE_HELD", fmt::format("nothing is written to {}: {}", what, shown.held_because),
         rehearses ? "nothing: a rehearsal leaves production's targets alone"
                   : "if this cluster is the one to keep, stop the other, then: gabion admin place take-over " + shown.name});
  }
  co_return Result<void>();
}

task<Result<std::vector<std::string>>> probe_places(remotes::Places& places, Context ctx, Duration limit) {
  constexpr std::size_t kPlacesAtOnce = 32;
  CO_TRY(const auto all, co_await distinct_places(places, ctx));
  std::vector<std::string> unanswered;
  const auto check = [&](std::size_t i) -> task<Result<void>> {
    const auto done = co_await places.probe(all[i], limit);
    if (!done) unanswered.push_back(fmt::format("{} was not checked: {}", all[i].location(), done.error().message));
    co_return Result<void>();
  };
  CO_CHECK(co_await for_each_index(all.size(), kPlacesAtOnce, check));
  co_return unanswered;
}

task<Result<std::vector<Problem>>> doubtful_places(remotes::Places& places, Context ctx) {
  CO_TRY(const auto all, co_await distinct_places(places, ctx));
  std::vector<Problem> out;
  for (const remotes::Place& place : all) {
    CO_TRY(const remotes::Findings found, co_await places.findings(ctx, place));
    for (const std::string& note : found.notes()) {
      out.push_back({Health::warn, "PLACE_UNSAFE", fmt::format("{} at {}: {}", place.name, place.location(), note),
                     "unless that is intended, remove the cause, then: gabion admin place check"});
    }
  }
  co_return out;
}

}  // namespace gabion::serve
