// The part of the admin API that shows live requests. The node that is asked collects them from all nodes. Thread-safe; what it
// is made from outlives it.
#pragma once

#include "gateway/objects/trace.h"
#include "metadata/metadata.h"
#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"
#include "server/admin/buckets/inspection_documents.h"

namespace gabion::serve {

class TraceApi final : public AdminPart {
 public:
  static constexpr std::string_view kPath = "/admin/v1/trace";

  TraceApi(metadata::Metadata& metadata, NodeId self, AskNode ask, Clock& clock)
      : metadata_(metadata), self_(self), ask_(std::move(ask)), clock_(clock), trace_(clock) {}

  gateway::objects::Trace& trace() { return trace_; }

  AdminRoutes routes() override;

 private:
  AdminResult answer(AdminCall call);
  task<Result<boost::json::object>> ask_one(Context ctx, NodeId node, doc::TraceRequest given);
  Result<boost::json::object> take_own(const doc::TraceRequest& given);

  metadata::Metadata& metadata_;
  const NodeId self_;
  const AskNode ask_;
  Clock& clock_;
  gateway::objects::Trace trace_;
};

}  // namespace gabion::serve
