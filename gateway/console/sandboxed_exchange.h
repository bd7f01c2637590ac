// SandboxedExchange makes a response of any API safe on the web application's origin. As a document it has an opaque origin and
// runs no script, and no page can load it as a script, a worker or a style sheet. Unlike InertExchange it keeps the stored
// caching headers and the bucket's CORS rules. For one request; `inner` must outlive it.
#pragma once

#include <string>
#include <string_view>

#include "gateway/console/retyping_exchange.h"

namespace gabion::gateway::console {

class SandboxedExchange final : public RetypingExchange {
 public:
  using RetypingExchange::RetypingExchange;

  void set_header(std::string_view name, std::string_view value) override;

 private:
  void finish_headers(std::string& type) override;

  bool is_link_page_ = false;  // or one of its assets: these come from the bundle
};

}  // namespace gabion::gateway::console
