// Replication as S3 requests see it: the status of a version, and the headers with which another cluster sends replicas.
// References must outlive the tasks.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// What the node's replication service answers. Thread-safe.
class Replication {
 public:
  virtual ~Replication() = default;
  virtual const std::string& cluster_id() const = 0;  // in hexadecimal
  // Whether an operator has given the tenant a remote of this name.
  virtual task<Result<bool>> has_remote(Context ctx, std::string tenant, std::string name) = 0;
  // "PENDING", "COMPLETED" or "FAILED"; empty if no rule selects the version.
  virtual task<Result<std::string_view>> status(Context ctx, const metadata::Bucket& bucket, const std::string& key,
                                                const metadata::Version& version) = 0;
};

// If a signed request asks for it, names this cluster and the caller's tenant, so that a cluster can recognize itself.
void identify_cluster(const Service& service, Request& request);

// The stamp of a write that is a replica.
S3Result<std::optional<objects::Stamp>> read_stamp(const Request& request);

// Whether tell_replication() has anything to do: most requests are spared its coroutine.
bool concerns_replication(const Request& request, const metadata::Version& version);
// Sets x-amz-replication-status, and the version's stamp if the request asks for it.
task<void> tell_replication(const Service& service, Request& request, const metadata::Version& version);

}  // namespace gabion::gateway::s3
