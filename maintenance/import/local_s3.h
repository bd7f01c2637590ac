// LocalS3 runs S3's own operations in this process, as the root of a tenant, so that what an import takes from the source passes
// the same parsers and checks as a client's request. Thread-safe; what it is given outlives it.
#pragma once

#include <string>
#include <vector>

#include "client/s3/client.h"
#include "common/context.h"
#include "gateway/iam/identity.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {
class Layer;
}
namespace gabion::gateway::s3 {
struct Options;
}

namespace gabion::importer {

// What this cluster can take of a bucket's setting.
struct Carried {
  std::string text;                // empty: nothing
  std::vector<std::string> notes;  // what is left out, or has another effect here
};

class LocalS3 {
 public:
  LocalS3(const gateway::s3::Options& options, const gateway::objects::Layer& layer) : options_(options), layer_(layer) {}

  // `target` is "/bucket?policy". invalid, with S3's message, if the request is refused; unavailable if it may succeed later.
  // Gives the body of a short response.
  task<Result<std::string>> send(Context ctx, gateway::iam::IdentityPtr root, std::string method, std::string target,
                                 std::string body) const;
  // Does not put the rules into effect.
  Result<Carried> carry_lifecycle(std::string body, bool from_minio) const;
  bool can_name(std::string_view key) const;

 private:
  const gateway::s3::Options& options_;
  const gateway::objects::Layer& layer_;
};

// A bucket policy as MinIO returns it.
Carried carry_minio_policy(const std::string& text);
// From the answer to MinIO's get-bucket-quota.
bool has_minio_quota(std::string_view answer);

// The content type, stored headers and user metadata among the headers of an answer.
Result<void> read_stored_headers(const s3client::Fields& headers, metadata::Version& version);
// From the answer to GetObjectTagging.
Result<void> read_tags(std::string body, metadata::Version& version);

// From the answer to GetObjectAcl: `owner` takes the place of the source's owner. False: grants to other accounts are left out.
Result<bool> read_acl(std::string body, const std::string& owner, metadata::Version& version);
// Whether two answers about a bucket's setting say the same, apart from their form and from what is false or empty.
bool is_same_setting(const std::string& one, const std::string& other, std::string_view root);

}  // namespace gabion::importer
