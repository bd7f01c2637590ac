// Shares says whose the connections of a server are, so that there is room for everybody when somebody takes all there is. A
// connection belongs to the address that it came from, until a request proves which tenant's it is.
//
// When all are taken, a newcomer gets the place of another: of one that has not shown for a while whose it is, or of whoever has
// most, as long as that is more than a guaranteed number and more than the newcomer's own party has. So a flood displaces itself.
// Thread-safe; it outlives the shares in it.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>

#include "common/clock.h"

namespace gabion::gateway::http {

// Of these nobody loses one to others, unless it idles.
inline constexpr std::size_t kConnectionsGuaranteed = 16;

// What a connection has to say for itself when there is no room.
struct Standing {
  std::size_t held = 0;  // connections that its party has
  bool proved = false;   // that party is a tenant
  bool serving = false;  // it has a request, and does not just wait for one
  Duration lost{};       // how long it has waited, of a request beyond what its bytes take at a usual pace
};
// The greater, the sooner it gives way. nullopt: it does not, to a newcomer whose party has `held_by_newcomer`. One that idles
// keeps its place for `idle_kept`.
using Rank = std::tuple<int, std::size_t, bool, Duration>;
std::optional<Rank> rank_of(const Standing& standing, std::size_t held_by_newcomer, Duration idle_kept);

class Shares {
  using Parties = std::unordered_map<std::string, std::atomic<std::size_t>>;

 public:
  // One connection's part. Used on its thread.
  class Share {
   public:
    Share(Shares& shares, std::string_view peer_address);  // "192.0.2.7:50312"
    ~Share() { shares_.leave(*party_); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // A proxy has named the client. If that changes, the connection no longer counts for the previous client or its tenant.
    void set_client(std::string_view peer_address);
    void prove(std::string_view tenant);
    const std::string& party() const { return party_->first; }
    bool proved() const { return party_->first.front() == kTenant; }
    std::size_t held() const { return party_->second.load(std::memory_order_relaxed); }

   private:
    Shares& shares_;
    std::string network_;
    Parties::value_type* party_;
  };

 private:
  static constexpr char kTenant = 't', kAddress = 'a';  // how the names of parties begin
  Parties::value_type* enter(std::string name);
  void leave(Parties::value_type& party);

  std::mutex mutex_;
  Parties parties_;  // guarded by mutex_; those that have a connection, so that they stay where they are
};

}  // namespace gabion::gateway::http
