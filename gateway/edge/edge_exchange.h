// EdgeExchange is a request that came through an edge cache. It is the outermost exchange, so it sees the final headers of the
// response. It answers a download with a referral: status 305 and a cache key in place of the body. If the cache lacks the key,
// the edge repeats the request as a fill, which gets the body. For one request; its arguments must outlive it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/edge/edge.h"
#include "gateway/edge/opened_contents.h"
#include "gateway/http/relayed_exchange.h"
#include "gateway/objects/envelope.h"

namespace gabion::gateway::edge {

using ReaderOutcome = objects::Outcome<std::unique_ptr<objects::Reader>>;

// Takes the place of Objects::read_once() for a download. nullptr: the edge supplies the body, so the dialect sets its usual
// headers and calls begin() with its usual status and a length of 0. `ticket` comes back with the fill.
task<ReaderOutcome> read_or_refer(const objects::Objects& store, const objects::HttpCall& call, objects::OpenObject& object,
                                  objects::ByteRange range, std::string ticket = {});

// Empty unless the request is a fill. The ticket is not authenticated, so it must grant no access.
std::string fill_ticket(http::Exchange& exchange);

class EdgeExchange final : public http::RelayedExchange {
 public:
  EdgeExchange(http::Exchange& inner, const Edge& edge, OpenedContents& opened);

  // For the two functions above.
  task<ReaderOutcome> open_body(const objects::Objects& store, const objects::Call& call, objects::OpenObject& object,
                                objects::ByteRange range, std::string ticket);
  const std::string* fill() const { return fill_; }

  EdgeExchange* edge_cache() override { return this; }
  void set_header(std::string_view name, std::string_view value) override;
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> begin_chunked(int status) override;
  // For a referral, the status that the client gets from the edge.
  int status() const override { return referred_status_ != 0 ? referred_status_ : inner_.status(); }

 private:
  std::string cache_key(int status) const;
  void release_headers();

  const Edge& edge_;
  OpenedContents& opened_;
  const std::string* const fill_;  // "KEY:TICKET"; nullptr: the request is no fill
  std::string headers_;            // held back: names and values, each after its length
  std::string content_;            // identifies the bytes of the body; empty: they must not be cached
  std::string ticket_;
  std::uint64_t length_ = 0;
  int referred_status_ = 0;
};

}  // namespace gabion::gateway::edge
