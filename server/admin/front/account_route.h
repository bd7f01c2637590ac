// The S3 port serves a tenant's own part of the admin API below /_account, because tenants rarely reach the admin port.
// Thread-safe. What it is made from must outlive it.
#pragma once

#include <functional>

#include "gateway/http/router.h"
#include "server/admin/front/admin_front.h"

namespace gabion::serve {

class AccountRoute final : public gateway::http::Route {
 public:
  // `names_bucket` tells whether a host name stands for a bucket, under which the path would be a key.
  AccountRoute(AdminFront& front, std::function<bool(std::string_view)> names_bucket)
      : front_(front), names_bucket_(std::move(names_bucket)) {}

  Match match(const gateway::http::RequestHead& head) const override {
    return head.target.starts_with("/_account/admin/") && !names_bucket_(head.get("host")) ? Match::yes : Match::no;
  }
  task<void> handle(gateway::http::Exchange& exchange) override { return front_.handle(exchange); }

 private:
  AdminFront& front_;
  const std::function<bool(std::string_view)> names_bucket_;
};

}  // namespace gabion::serve
