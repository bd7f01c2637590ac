// AcmeClient gets a certificate for host names from an authority that speaks ACME (RFC 8555), by answering for the hosts over
// http. Blocks; one thread. Everything given to it outlives it.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <string>
#include <vector>

#include "common/pki/account_key.h"
#include "server/tls/acme/challenges.h"
#include "server/tls/acme/transport.h"

namespace gabion::serve::acme {

struct Wish {
  std::string directory;              // URL
  std::vector<std::string> contacts;  // mail addresses
  std::vector<std::string> hosts;
};

// Lets time pass; false when the server is stopping.
using Pause = std::function<bool(Duration)>;

class AcmeClient {
 public:
  // Whoever gives a wish has agreed to the authority's terms of service.
  AcmeClient(Transport& transport, const pki::AccountKey& account, Challenges& challenges, Pause pause)
      : transport_(transport), key_(account), challenges_(challenges), pause_(std::move(pause)) {}

  // The chain for this key, both PEM. Errors say what the authority said.
  Result<std::string> obtain(const Wish& wish, const std::string& key);

 private:
  using Object = boost::json::object;
  struct Order {
    std::string url;
    Object body;
  };
  Result<void> enter(const Wish& wish);
  Result<Answer> post(const std::string& url, std::string_view payload);
  Result<Answer> post_once(const std::string& url, std::string_view payload);
  Result<Object> read(const std::string& url);
  Result<void> answer_for(const std::string& authorization);
  // Reads `url` until its status is `wanted`; an error when it says that it has come to nothing.
  Result<Object> wait_for(const std::string& url, std::string_view wanted);

  Transport& transport_;
  const pki::AccountKey& key_;
  Challenges& challenges_;
  const Pause pause_;
  std::string new_nonce_, new_order_;  // URLs
  std::string account_;                // the account's URL; empty until enter()
  std::string nonce_;                  // for the next request; empty: one is to be fetched
};

}  // namespace gabion::serve::acme
