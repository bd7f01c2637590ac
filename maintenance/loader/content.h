// Content reads the bytes of one Item into writers. It reopens the source after a transient failure, and verifies size, ETag and
// checksums. Internal to the loader; it belongs to one task, and the item must outlive it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "gateway/aws/checksum.h"
#include "maintenance/loader/loader.h"
#include "maintenance/scrub/object_digests.h"

namespace gabion::loader {

class Content {
 public:
  // `adds_checksum`: the version has none, and finish() gives it one.
  Content(const Item& item, bool adds_checksum);

  // Waits until there is something to copy, so that a writer's memory is not taken while the source connects.
  task<Result<void>> prepare();
  task<Result<void>> copy(gateway::data::Writer& writer, std::uint64_t length);
  // After all bytes. Returns the checksum that the version is to have.
  task<Result<metadata::Checksum>> finish();

 private:
  task<Result<Bytes>> read_once();
  task<Result<Bytes>> read();

  const Item& item_;
  gateway::data::ObjectDigests digests_;
  std::optional<gateway::s3::ChecksumStream> added_;
  std::unique_ptr<gateway::data::Reader> reader_;
  std::uint64_t received_ = 0;
  Bytes held_;
  ByteView unused_;  // of held_
};

}  // namespace gabion::loader
