#include "gateway/s3/origin.h"

#include "gateway/s3/bucket_documents.h"

namespace gabion::gateway::s3 {
namespace {

std::string principal_of(const Request& request) {
  if (request.service) return request.service->name;
  const iam::Identity* const who = request.authentication.identity.get();
  return who ? "AWS:" + who->id : "Anonymous";
}

}  // namespace

void set_origin(const Request& request, metadata::Cause cause, metadata::Command& command) {
  if (document_revision(request.bucket.record, metadata::DOCUMENT_NOTIFICATION) == 0) return;
  metadata::Origin& origin = *command.mutable_origin();
  origin.set_cause(cause);
  origin.set_principal(principal_of(request));
  origin.set_source(std::string(address_of(request.head.peer)));
  origin.set_request_id(request.exchange.request_id());
  origin.set_host_id(request.exchange.host_id());
}

}  // namespace gabion::gateway::s3
