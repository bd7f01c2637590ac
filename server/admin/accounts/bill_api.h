// POST /admin/v1/tenants/NAME/bill {"month": "2026-12", "csv": true}: the tenant's usage times the price list of `usage.prices`.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>

#include "gateway/billing/prices.h"
#include "gateway/usage/report.h"
#include "server/admin/accounts/usage_documents.h"

namespace gabion::serve {

struct BillSources {
  metadata::Metadata& metadata;
  gateway::usage::Books& books;
  const std::optional<gateway::billing::Prices>& prices;
  WallMicros now;
};

// not_found: the node has no price list.
task<Result<boost::json::object>> answer_bill(BillSources sources, Context ctx, std::string tenant, doc::BillQuery given);

}  // namespace gabion::serve
