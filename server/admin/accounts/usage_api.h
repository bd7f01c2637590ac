// The part of the admin API that tells what tenants have used and what they owe: /admin/v1/usage of all, and
// /admin/v1/tenants/NAME/usage and .../bill of one, which its own root user may ask for as well. These are questions, though they
// are sent as POST, because they have a body. Every node answers for itself. Thread-safe; what it is made from outlives it.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/billing/prices.h"
#include "gateway/http/shares.h"
#include "gateway/iam/directory.h"
#include "gateway/usage/report.h"
#include "server/admin/admin_part.h"

namespace gabion::serve {

class UsageApi final : public AdminPart {
 public:
  using FindBooks = std::function<gateway::usage::Books*()>;  // nullptr: this node is still starting
  struct Needs {
    metadata::Metadata& metadata;
    gateway::iam::Directory& directory;
    FindBooks books;
    std::optional<gateway::billing::Prices> prices;
    Clock& clock;
    Executor reports;  // a thread that serves no requests
  };
  explicit UsageApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;
  // PRICE_MISSING.
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  // Whose usage or bill the path is about: "" of all tenants; nullopt when it is about something else.
  static std::optional<std::string> tenant_of(std::string_view path);

  const std::optional<gateway::billing::Prices>& prices() const { return needs_.prices; }

 private:
  const Needs needs_;
  gateway::http::Shares reporting_;  // by tenant
};

}  // namespace gabion::serve
