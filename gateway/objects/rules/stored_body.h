// StoredBody is the body of an upload on its way to the drives: read, verified, digested and written in one pass. Nothing
// of it is visible until its manifest is committed (commit() in catalog.h); dropped before, its blocks go away.
#pragma once

#include <memory>
#include <string>

#include "gateway/objects/rules/encrypted_data.h"

namespace gabion::gateway::objects {

struct StoredBody {
  StoredBody() = default;
  // Moves the manifest and the repair intents into a PutObject or PutPart.
  template <class Put>
  void move_into(Put& put) {
    if (writer) *put.mutable_manifest() = std::move(written.manifest);
    for (auto& intent : written.intents) *put.add_intents() = std::move(intent);
  }

  std::unique_ptr<data::Writer> writer;  // nullptr for an empty body
  data::Written written;                 // no blocks and no inline data for an empty body
  std::uint64_t size = 0;
  std::string md5;  // raw
  metadata::Checksum checksum;
};

// Reads the body to its verified end into the data store, within the quotas.
task<Outcome<StoredBody>> store_body(const Backend& backend, const Call& call, Body& body, const Destination& to);

// Bytes of an object written again, without digests, for a copy that cannot share what is stored (are_alike() in key_choice.h):
// one from another tenant has to be under its own tenant's key, or it would be lost with the other.
task<Outcome<StoredBody>> store_copy(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                                     const Destination& to);

// Reads a range of a copy's source to compute its digests, and keeps the client waiting meanwhile.
struct Digests {
  Digests() = default;
  std::string md5;  // empty unless asked for
  metadata::Checksum checksum;
};
task<Outcome<Digests>> digest_source(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                                     metadata::ChecksumAlgorithm algorithm, bool with_md5);

}  // namespace gabion::gateway::objects
