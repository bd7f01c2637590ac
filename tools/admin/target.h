// Which server a command goes to, and with which credentials. The first of these that exists gives the credentials: --context,
// the GABION_ROOT_* variables or their _FILE forms, the current context, the AWS_* variables, the server on this machine. Blocks.
#pragma once

#include <string>

#include "client/s3/endpoint.h"
#include "client/s3/signer.h"
#include "common/curl/client.h"
#include "tools/admin/admin.h"
#include "tools/admin/client.h"

namespace gabion::admin {

inline constexpr const char* kDefaultEndpoint = "http://127.0.0.1:9001";

// What the command line gave; empty: nothing.
struct TargetWish {
  std::string endpoint, context, config;
  curl::Options trust;
  bool aws_key_is_foreign = false;  // the command uses the AWS_* variables for another server, so they come last
};

struct Target {
  bench::Endpoint endpoint;
  bench::Credentials credentials;
  curl::Options trust;
  OwnCertificate own;
  std::string source;  // of the credentials: "the context prod"
  bool has_local_credentials = false;
};

// "node1:9001" is "http://node1:9001".
std::string with_scheme(const std::string& endpoint);
Result<bench::Endpoint> admin_endpoint(const std::string& endpoint);
// Of GABION_ROOT_* or else AWS_*; the keys that are not set stay empty.
Result<bench::Credentials> credentials_of_variables();
// denied if there are no credentials.
Result<Target> find_target(const TargetWish& wish, const Machine& machine);

}  // namespace gabion::admin
