// WebFetch gets small documents from servers that a tenant has named: the keys of identity providers. Bounded in time and size.
// Thread-safe; resumes on the caller's executor.
#pragma once

#include <string>
#include <string_view>

#include "gateway/http/client.h"

namespace gabion::gateway::iam::api {

// Where a provider is. Plain http leads to this machine alone, as nobody else could be believed.
struct WebAddress : http::Address {
  static Result<WebAddress> parse(std::string_view url);
};

class WebFetch {
 public:
  virtual ~WebFetch() = default;
  // The body of a 200.
  virtual task<Result<std::string>> get(std::string url, net::Reach reach) = 0;
};

class NetworkFetch final : public WebFetch {
 public:
  explicit NetworkFetch(Clock& clock);
  task<Result<std::string>> get(std::string url, net::Reach reach) override;

 private:
  http::Client client_;
};

}  // namespace gabion::gateway::iam::api
