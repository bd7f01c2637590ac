// Tries in a bucket the operations that a backup, a remote class or replication needs later, so that a missing one shows at once.
#pragma once

#include <string>
#include <vector>

#include "client/s3/client.h"

namespace gabion::s3client {

struct Probe {
  Probe() = default;
  ObjectName object;              // is written, and removed again if the server allows that
  std::string storage_class;      // empty: the bucket's default
  bool keeps_forever = false;     // the object must get no expiry date
  bool verifies_uploads = false;  // also upload_proof()
  bool must_delete = false;       // a refused deletion is an error, not a note
  bool replicates = false;        // also tags and multipart uploads
  WallMicros locks_until = 0;     // not 0: also Object Lock, which keeps the object until then
};

// The error names an operation that is needed. The texts name those that are lacking but can be done without, and the
// consequence.
task<Result<std::vector<std::string>>> probe(Client& client, Probe wanted);

// How a client learns that a server has stored the bytes that it was sent.
enum class UploadProof {
  etag,     // it is their MD5
  digest,   // the ETag is something else, as under SSE-KMS, but the server rejects a wrong Content-MD5
  download  // neither
};
// Writes the object, and leaves it to the caller to remove it.
task<Result<UploadProof>> upload_proof(Client& client, ObjectName object);

}  // namespace gabion::s3client
