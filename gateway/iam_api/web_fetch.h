// WebFetch gets small documents from identity providers, such as their keys and tokens. Bounded in time and size.
// Thread-safe; resumes on the caller's executor.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "common/curl/client.h"
#include "gateway/http/address.h"

namespace gabion::gateway::iam::api {

// Where a provider is. Plain http leads to this machine alone, as nobody else could be believed.
struct WebAddress : http::Address {
  static Result<WebAddress> parse(std::string_view url);
};

class WebFetch {
 public:
  virtual ~WebFetch() = default;
  // The body of a 200. not_found: the OAuth error invalid_grant.
  virtual task<Result<std::string>> ask(std::string url, curl::Request request, net::Reach reach) = 0;
  task<Result<std::string>> get(std::string url, net::Reach reach) { return ask(std::move(url), curl::Request(), reach); }
};

class NetworkFetch final : public WebFetch {
 public:
  explicit NetworkFetch(Clock& clock);
  task<Result<std::string>> ask(std::string url, curl::Request request, net::Reach reach) override;

 private:
  curl::Client client_;
};

}  // namespace gabion::gateway::iam::api
