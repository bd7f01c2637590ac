// RelayedExchange passes everything on to another exchange. What stands between a connection and an operation is made from it,
// and changes only what it has to. For one request, on its task; `inner` must outlive it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

class RelayedExchange : public Exchange {
 public:
  explicit RelayedExchange(Exchange& inner) : inner_(inner) {}

  const RequestHead& head() const override { return inner_.head(); }
  Context context() const override { return inner_.context(); }
  const std::string& request_id() const override { return inner_.request_id(); }
  const std::string& host_id() const override { return inner_.host_id(); }
  task<Result<ByteView>> read_body() override { return inner_.read_body(); }
  task<Result<void>> reserve_memory(BodyMemoryUse use, std::size_t bytes) override {
    return inner_.reserve_memory(use, bytes);
  }
  ResponseAccount* response_account() override { return inner_.response_account(); }
  const std::vector<Header>& trailers() const override { return inner_.trailers(); }
  void set_header(std::string_view name, std::string_view value) override { inner_.set_header(name, value); }
  task<Result<void>> respond(int status, std::string body) override { return inner_.respond(status, std::move(body)); }
  task<Result<void>> begin(int status, std::uint64_t content_length) override { return inner_.begin(status, content_length); }
  task<Result<void>> write(Bytes piece) override { return inner_.write(std::move(piece)); }
  task<Result<void>> begin_chunked(int status) override { return inner_.begin_chunked(status); }
  task<Result<void>> end_chunked() override { return inner_.end_chunked(); }
  bool responded() const override { return inner_.responded(); }
  int status() const override { return inner_.status(); }
  void set_tenant(std::string_view name) override { inner_.set_tenant(name); }
  task<void> wait_for_round() override { return inner_.wait_for_round(); }
  edge::EdgeExchange* edge_cache() override { return inner_.edge_cache(); }
  std::uint64_t bytes_in() const override { return inner_.bytes_in(); }
  std::uint64_t bytes_out() const override { return inner_.bytes_out(); }

 protected:
  Exchange& inner_;
};

}  // namespace gabion::gateway::http
