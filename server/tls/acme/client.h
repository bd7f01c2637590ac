// AcmeClient gets a certificate for host names from an authority that speaks ACME (RFC 8555), by answering for the hosts over
// http. Blocks; one thread. Everything given to it outlives it.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <optional>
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
  std::string binding_id, binding_key;  // of an external account, the key raw; empty: there is none
};

// When the authority wants a certificate renewed (RFC 9773).
struct Advice {
  WallMicros start = 0, end = 0;
  Duration retry_after{};  // when to ask again; 0: it does not say
};
// About the first certificate of the chain. nullopt: the authority gives no advice.
Result<std::optional<Advice>> ask_advice(Transport& transport, const Wish& wish, std::string_view chain);

// Lets time pass; false when the server is stopping.
using Pause = std::function<bool(Duration)>;

class AcmeClient {
 public:
  // Whoever gives a wish has agreed to the authority's terms of service.
  AcmeClient(Transport& transport, const pki::AccountKey& account, Challenges& challenges, Pause pause)
      : transport_(transport), key_(account), challenges_(challenges), pause_(std::move(pause)) {}

  struct History {
    History() = default;
    std::string replaced;  // the chain that the certificate is to replace; may be empty
    std::string order;     // the URL of an earlier order for this key, which is taken up if it is still good; may be empty
    // Is told the order's URL before the authority may issue a certificate, and "" when the order has come to nothing.
    std::function<Result<void>(const std::string&)> keep_order = [](const std::string&) { return Result<void>(); };
  };
  // The chain for this key, both PEM. Errors say what the authority said.
  Result<std::string> obtain(const Wish& wish, const std::string& key, const History& history);
  // After an error: whether the authority was reached, and how long it asks to be left alone.
  bool reached() const { return reached_; }
  Duration retry_after() const { return retry_after_; }

 private:
  using Object = boost::json::object;
  Result<std::string> place_order(const Wish& wish, const std::string& replaced);
  Result<bool> is_alive(const std::string& order);
  Result<Answer> ask(std::string_view method, const std::string& url, const std::string& body);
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
  bool advises_ = false;
  bool reached_ = false;
  unsigned status_ = 0;     // of the last answer; 0: none came
  Duration retry_after_{};  // likewise
};

}  // namespace gabion::serve::acme
