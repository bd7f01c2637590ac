// The part of the admin API that tells what tenants have used: /admin/v1/usage of all, /admin/v1/tenants/NAME/usage of one, which
// its own root user may ask for as well. Questions alone, though they are sent as POST, for they have a body:
//
//   {"bucket": "photos", "from": "2026-12-01T00:00:00Z", "to": "2027-01-01T00:00:00Z", "by": "day"}
//
// All of it may be absent: then it is about all buckets, in this month, as one period. Every node answers for itself.
// Thread-safe; what it is made from outlives it.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/billing/prices.h"
#include "gateway/usage/report.h"
#include "server/admin/operation.h"

namespace gabion::serve {

class UsageApi {
 public:
  using FindBooks = std::function<gateway::usage::Books*()>;  // nullptr: this node is still starting
  UsageApi(metadata::Metadata& metadata, FindBooks books, std::optional<gateway::billing::Prices> prices, Clock& clock)
      : metadata_(metadata), books_(std::move(books)), prices_(std::move(prices)), clock_(clock) {}

  AdminRoutes routes();
  // Whose usage or bill the path is about: "" of all tenants; nullopt when it is about something else.
  static std::optional<std::string> tenant_of(std::string_view path);

  const std::optional<gateway::billing::Prices>& prices() const { return prices_; }

 private:
  AdminResult answer(AdminCall call);

  metadata::Metadata& metadata_;
  const FindBooks books_;
  const std::optional<gateway::billing::Prices> prices_;
  Clock& clock_;
};

}  // namespace gabion::serve
