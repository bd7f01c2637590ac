// Store keeps each Record as the page BUCKET/USER/OPENED_AS of a hidden bucket. It authorizes nothing. Thread-safe. All that it
// is given must outlive it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/rng.h"
#include "gateway/favorites/favorites.pb.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::favorites {

inline constexpr std::string_view kFavoritesBucket = "$favorites";

std::string page_of(const Record& record);

class Store {
 public:
  // Called again if another change came first.
  using Edit = std::function<void(Record& record)>;

  Store(metadata::Metadata& metadata, data::DataStore& data, Clock& clock, Rng& rng)
      : books_(metadata, data, std::string(kFavoritesBucket)), clock_(clock), rng_(rng) {}

  task<Result<Record>> read(Context ctx, std::string page);  // not_found
  // Edits the stored record, or `empty` if there is none. Atomic across gateways.
  task<Result<void>> update(Context ctx, Record empty, Edit edit);
  task<Result<void>> erase(Context ctx, std::string page);
  // The names of the next pages, in order; empty after the last.
  task<Result<std::vector<std::string>>> list(Context ctx, std::string after);

 private:
  usage::Books books_;
  Clock& clock_;
  Rng& rng_;
};

}  // namespace gabion::gateway::favorites
