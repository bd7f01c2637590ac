// The part of the admin API that is about the key store and about what is destroyed for good, /admin/v1/kms/..., for who operates
// the cluster. Every node answers for itself. Thread-safe; everything in the options outlives it.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <string>
#include <string_view>

#include "gateway/audit/chain.h"
#include "gateway/iam/accounts.h"
#include "maintenance/keys/destroyer.h"
#include "server/admin/admin_part.h"
#include "server/admin/operation.h"

namespace gabion::serve {

struct KeysApiOptions {
  gateway::data::KeyStore* keys = nullptr;
  gateway::data::Destroyer* destroyer = nullptr;
  gateway::iam::Accounts* accounts = nullptr;
  metadata::Metadata* metadata = nullptr;
  const gateway::audit::SigningKey* receipts = nullptr;
  Clock* clock = nullptr;
  Duration grace{};         // of the collector
  Duration erase_within{};  // of the drives
  const gateway::iam::CredentialSource* tenants = nullptr;
  std::function<task<Result<boost::json::object>>(Context, gateway::data::Destruction)> backups = {};  // as a receipt has them
  const AdminParts* parts = nullptr;
};

class KeysApi {
 public:
  explicit KeysApi(const KeysApiOptions& options) : options_(options) {}

  AdminRoutes routes();

 private:
  const KeysApiOptions options_;
};

}  // namespace gabion::serve
