// The part of the admin API that is about accounts, /admin/v1/tenants...: tenants, users, access keys and policies of any
// tenant, for who operates the cluster. Every node answers for itself. Thread-safe; what it is made from outlives it.
#pragma once

#include <atomic>
#include <boost/json.hpp>
#include <string>
#include <string_view>

#include "gateway/iam/accounts.h"
#include "gateway/limits/limiter.h"
#include "server/admin/operation.h"

namespace gabion::gateway::iam::api {
struct Backend;
}

namespace gabion::serve {

class AccountsApi {
 public:
  // Without `limiter` nobody tells what those with a quota have stored.
  explicit AccountsApi(metadata::Metadata& metadata, gateway::iam::Accounts& accounts, const gateway::iam::Directory& directory,
                       gateway::limits::Limiter* limiter = nullptr)
      : metadata_(metadata), accounts_(accounts), directory_(directory), limiter_(limiter) {}

  void use_directories(const gateway::iam::api::Backend& people) { people_ = &people; }

  AdminRoutes routes();
  // What the root user of any tenant may ask for and change: the limits in his own.
  static bool is_open_to(const gateway::iam::Identity& who, std::string_view path);

 private:
  metadata::Metadata& metadata_;
  gateway::iam::Accounts& accounts_;
  const gateway::iam::Directory& directory_;
  gateway::limits::Limiter* const limiter_;
  std::atomic<const gateway::iam::api::Backend*> people_{nullptr};
};

}  // namespace gabion::serve
