// Service is what every S3 operation may use: the layers below through their interfaces, the injected clock and
// randomness, and what the node was configured to be. Plain references; all must outlive the handler.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/crypto/opaque_ids.h"
#include "common/rng.h"
#include "gateway/aws/authenticate.h"
#include "gateway/aws/payload.h"
#include "gateway/data/data_store.h"
#include "gateway/s3/bucket_access.h"
#include "gateway/s3/bucket_documents.h"
#include "metadata/metadata.h"

namespace gabion::gateway::s3 {

// By tenant, the domains below which its buckets are served as websites; as in Options::domains.
using WebsiteDomains = std::map<std::string, std::vector<std::string>>;

struct Options {
  Options() = default;
  std::string region = "us-east-1";
  std::vector<std::string> domains;    // for virtual-host style; lower case, without port
  WebsiteDomains website_domains;
  Duration max_skew = std::chrono::minutes(15);
  Ownership object_ownership = Ownership::bucket_owner_enforced;  // of new buckets, unless they are made with another
  WallMicros lifecycle_day = 86'400'000'000;  // how long the days of lifecycle rules are
  std::vector<std::string> event_targets;     // names of those that can be told events
  Duration list_patience = std::chrono::seconds(10);  // in which a listing finds a key among deleted ones, or answers without any
  bool customer_keys_in_clear = false;  // keys of clients (SSE-C) may come over plain HTTP
  bool signature_v2 = true;             // is accepted
  bool create_again = false;            // making one's own bucket once more is no error
  OpaqueIds version_ids;                // how clients see the ids of versions
};

// Whether `code` is what the device `serial` shows, and was not used yet: the sender's, or for the root of a tenant one of
// its users'.
using SecondFactor =
    std::function<task<Result<bool>>(Context ctx, iam::IdentityPtr sender, std::string serial, std::string code)>;

struct Service {
  const Options& options;
  metadata::Metadata& metadata;
  data::DataStore& data;
  CredentialSource& credentials;
  BucketDocuments& documents;
  Clock& clock;
  Rng& rng;
  std::function<Md5Lanes*()> md5_lanes;  // of the calling thread; may give nullptr
  std::function<bool()> ready;           // whether the node can serve, for health checks
  SecondFactor second_factor;            // nullptr: there are no devices
  std::function<const char*()> failure;  // as in Companions
};

}  // namespace gabion::gateway::s3
