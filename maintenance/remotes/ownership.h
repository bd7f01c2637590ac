// Ownership decides whether this cluster may write to a place and erase there. Nothing may hold the place (holds.h), and the
// token there must agree with the one in the metadata. See docs/design/places.md. Thread-safe; what it is given outlives it.
#pragma once

#include "common/rng.h"
#include "maintenance/remotes/holds.h"
#include "maintenance/remotes/token.h"

namespace gabion::remotes {

// How a service reaches the token of its place.
struct TokenFile {
  std::function<task<Result<std::string>>()> read;  // empty: there is none
  std::function<task<Result<void>>(std::string)> write;
};

// What a check has found at a place that this cluster may use.
struct Standing {
  enum class Token {
    own,
    older,   // the place was put back or emptied
    foreign  // a copy of the cluster has written it, or the cluster was put back
  };
  Token token = Token::own;
  bool was_handed_over = false;  // by this check
  bool needs_renewal = false;
  TokenAge next;  // of the token that renew() writes. The caller may raise it
  Stored<Owner> record;
};

class Ownership {
 public:
  Ownership(metadata::Metadata& metadata, Rng& rng, std::uint32_t node, Home home, Holds::ListPlaces list)
      : metadata_(metadata), rng_(rng), records_(metadata), holds_(records_, node, std::move(home), std::move(list)) {}

  PlaceRecords& records() { return records_; }
  Holds& holds() { return holds_; }

  // Precedes writes and erasures. denied: the place is held until an operator hands it over. A remote class must have the
  // cluster's own token, because it has the only copy of its data. The others can be brought up to date.
  task<Result<Standing>> check(Context ctx, Place place, TokenFile file);
  // Writes a new token, which older copies of either side lack. It leaves that to a caller that has begun since the check.
  task<Result<void>> renew(Context ctx, Standing standing, TokenFile file);
  // After a refusal: spoils the token, so that a copy of the cluster that has taken it without a handover stops too.
  task<Result<void>> contest(Context ctx, Place place, TokenFile file);

  // Why the place is held, as far as that is known without asking it; empty: it is not.
  task<Result<std::string>> refusal(Context ctx, Place place);
  // The same as an error: denied.
  task<Result<void>> check_known(Context ctx, Place place);

 private:
  task<Result<std::uint64_t>> term_of(Context ctx, Owner owner);
  task<Result<Standing>> compare(Context ctx, const Place& place, Stored<Owner> owner, std::string found);

  metadata::Metadata& metadata_;
  Rng& rng_;
  PlaceRecords records_;
  Holds holds_;
};

}  // namespace gabion::remotes
