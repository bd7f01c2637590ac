// Tries in a bucket the operations that a backup or replication needs later, so that a missing one shows at once.
#pragma once

#include <string>
#include <vector>

#include "client/s3/client.h"

namespace gabion::s3client {

struct Probe {
  Probe() = default;
  ObjectName object;           // is written, and removed again if the server allows that
  bool replicates = false;     // also tags and multipart uploads
  WallMicros locks_until = 0;  // not 0: also Object Lock, which keeps the object until then
};

// The error names an operation that is needed. The texts name those that are lacking but can be done without, and the
// consequence.
task<Result<std::vector<std::string>>> probe(Client& client, Probe wanted);

}  // namespace gabion::s3client
