// LimitedExchange stands next to the connection and lets bodies pass as fast as the bandwidth of the tenant, user and bucket
// allows: the client is not refused but waits, as the connection takes or gives nothing meanwhile. While the client is
// waited for, the turn of its request rests. For one request, on its task; everything outlives it.
#pragma once

#include <string>
#include <vector>

#include "gateway/http/exchange.h"
#include "gateway/limits/limiter.h"

namespace gabion::gateway::s3 {

class LimitedExchange final : public http::Exchange {
 public:
  LimitedExchange(http::Exchange& inner, limits::Permit& permit) : inner_(inner), permit_(permit) {}

  task<Result<ByteView>> read_body() override;
  task<Result<void>> write(Bytes piece) override;

  const http::RequestHead& head() const override { return inner_.head(); }
  Context context() const override { return inner_.context(); }
  const std::string& request_id() const override { return inner_.request_id(); }
  const std::string& host_id() const override { return inner_.host_id(); }
  const std::vector<http::Header>& trailers() const override { return inner_.trailers(); }
  void set_header(std::string_view name, std::string_view value) override { inner_.set_header(name, value); }
  task<Result<void>> respond(int status, std::string body) override { return inner_.respond(status, std::move(body)); }
  task<Result<void>> begin(int status, std::uint64_t length) override { return inner_.begin(status, length); }
  bool responded() const override { return inner_.responded(); }
  int status() const override { return inner_.status(); }
  void set_tenant(std::string_view name) override { inner_.set_tenant(name); }
  std::uint64_t bytes_in() const override { return inner_.bytes_in(); }
  std::uint64_t bytes_out() const override { return inner_.bytes_out(); }

 private:
  http::Exchange& inner_;
  limits::Permit& permit_;
};

}  // namespace gabion::gateway::s3
