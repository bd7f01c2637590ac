// EdgeExchange is a request that came through an edge cache. It is the outermost exchange, so it sees the final headers of the
// response. It answers a download with a referral: status 305 and a cache key in place of the body. If the cache lacks the key,
// the edge repeats the request as a fill, which gets the body. For one request; `inner` and `edge` must outlive it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/edge/edge.h"
#include "gateway/http/relayed_exchange.h"
#include "gateway/objects/envelope.h"

namespace gabion::gateway::edge {

// A dialect calls it for a download that is authorized and whose reader has opened, since only that checks the encryption keys.
// If it returns true, the dialect sets its usual headers, calls begin() with its usual status and a length of 0, and reads
// nothing. `ticket` comes back with the fill.
bool refer(const objects::HttpCall& call, const objects::OpenObject& object, objects::ByteRange range,
           std::string_view ticket = {});

// Empty unless the request is a fill. The ticket is not authenticated, so it must grant no access.
std::string fill_ticket(http::Exchange& exchange);

class EdgeExchange final : public http::RelayedExchange {
 public:
  EdgeExchange(http::Exchange& inner, const Edge& edge);

  EdgeExchange* edge_cache() override { return this; }
  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> begin_chunked(int status) override;
  // For a referral, the status that the client gets from the edge.
  int status() const override { return referred_status_ != 0 ? referred_status_ : inner_.status(); }

 private:
  friend bool refer(const objects::HttpCall&, const objects::OpenObject&, objects::ByteRange, std::string_view);
  friend std::string fill_ticket(http::Exchange&);

  std::string cache_key(int status) const;
  void release_headers();

  const Edge& edge_;
  const std::string* const fill_;  // "KEY:TICKET"; nullptr: the request is no fill
  std::string headers_;            // held back: names and values, each after its length
  std::string content_;            // identifies the bytes of the body; empty: they must not be cached
  std::string ticket_;
  std::uint64_t length_ = 0;
  int referred_status_ = 0;
};

}  // namespace gabion::gateway::edge
