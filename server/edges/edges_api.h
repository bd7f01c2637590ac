// The part of the admin API about edge caches. Thread-safe; what it is made from outlives it.
#pragma once

#include <string>
#include <utility>

#include "common/rng.h"
#include "gateway/data/keys/keys.h"
#include "gateway/iam/credentials.h"
#include "server/admin/admin_part.h"
#include "server/edges/edge_store.h"

namespace gabion::serve {

class EdgesApi final : public AdminPart {
 public:
  struct Needs {
    EdgeStore& edges;
    metadata::Metadata& metadata;
    gateway::iam::CredentialSource& tenants;
    const gateway::data::KeyStore& keys;
    Rng& rng;
    std::string web_url;  // the default origin
  };
  explicit EdgesApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;
  task<Result<void>> add_to_receipt(Context ctx, const gateway::data::Destruction& what, boost::json::object& receipt) override;

 private:
  const Needs needs_;
};

}  // namespace gabion::serve
