// An admin API that has only the routes about the cluster.
#pragma once

#include "server/admin/admin_part.h"
#include "server/admin/cluster/cluster_api.h"

namespace gabion::test {

class ClusterOnlyApi final : public serve::AdminAnswers {
 public:
  ClusterOnlyApi(serve::ClusterControl& control, serve::AskNode ask) : inner(control, std::move(ask), parts) {
    parts.add(serve::cluster_routes(control));
  }
  task<serve::AdminAnswer> answer(Context ctx, serve::AdminRequest request) override {
    return inner.answer(ctx, std::move(request));
  }

  serve::AdminParts parts;
  serve::AdminApi inner;
};

}  // namespace gabion::test
