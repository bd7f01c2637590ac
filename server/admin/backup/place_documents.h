// The documents of the admin API about places: see described.h.
#pragma once

#include "server/admin/described.h"

namespace gabion::serve::doc {

BOOST_DEFINE_ENUM_CLASS(PlaceState, owned, held, reading)

struct Place {
  std::string name, location;
  PlaceState state = PlaceState::owned;
  std::string held_because;
  std::vector<std::string> hazards;  // why it is unsafe for its purpose
  std::vector<std::string> notes;    // what may be intended
};
BOOST_DESCRIBE_STRUCT(Place, (), (name, location, state, held_because, hazards, notes))

struct PlaceList {
  bool rehearsal = false;
  std::vector<Place> items;
  std::vector<std::string> notes;  // what the request could not do
};
BOOST_DESCRIBE_STRUCT(PlaceList, (), (rehearsal, items, notes))

struct PlaceTakeOver {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(PlaceTakeOver, (), (name))

inline constexpr Operation<PlaceList> kListPlaces{"GET", "places", "ListPlaces",
                                                  "The buckets and folders that the cluster uses elsewhere."};
inline constexpr Operation<PlaceList> kCheckPlaces{"POST", "places/check", "CheckPlaces", "Probe every external target."};
inline constexpr Operation<PlaceList, PlaceTakeOver> kTakePlaceOver{"POST", "places/take-over", "TakePlaceOver",
                                                                    "Make this cluster the owner of an external target."};

}  // namespace gabion::serve::doc
