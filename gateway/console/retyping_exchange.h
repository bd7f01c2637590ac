// RetypingExchange holds back the Content-Type of a response until the response begins, so that a subclass can replace it.
// For one request; `inner` must outlive it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "common/text.h"
#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::console {

class RetypingExchange : public http::RelayedExchange {
 public:
  using RelayedExchange::RelayedExchange;

  void set_header(std::string_view name, std::string_view value) override {
    if (equals_ignoring_case(name, "content-type")) {
      type_ = value;
    } else {
      inner_.set_header(name, value);
    }
  }
  task<Result<void>> respond(int status, std::string body) override { return with_headers().respond(status, std::move(body)); }
  task<Result<void>> begin(int status, std::uint64_t length) override { return with_headers().begin(status, length); }
  task<Result<void>> begin_chunked(int status) override { return with_headers().begin_chunked(status); }

 private:
  // Called once, when the handler has set all its headers. `type` is empty if there is none.
  virtual void finish_headers(std::string& type) = 0;

  http::Exchange& with_headers() {
    finish_headers(type_);
    if (!type_.empty()) inner_.set_header("Content-Type", type_);
    return inner_;
  }

  std::string type_;
};

}  // namespace gabion::gateway::console
