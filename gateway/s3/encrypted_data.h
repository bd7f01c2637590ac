// The data store as operations use it: with the encryption that an object has. References must outlive the tasks.
#pragma once

#include <memory>
#include <optional>

#include "gateway/s3/encryption.h"

namespace gabion::gateway::s3 {

// `spans`: those that the object will have; {} for one that is written in one go, or a part. KMS.NotFoundException: there is no
// key of the name.
task<S3Result<std::unique_ptr<data::Writer>>> open_writer(const Service& service, const Request& request,
                                                          const Encryption& encryption, std::optional<std::uint64_t> size_hint,
                                                          std::vector<Span> spans = {});

// For who has no bytes to write, or none yet: refuses a named key as open_writer() would.
task<S3Result<>> check_named_key(const Service& service, const Request& request, const Encryption& encryption);

// The pieces of an object went between its look-up and theirs.
inline constexpr ErrorCode kReplacedMeanwhile{"ServiceUnavailable", 503, "The object has just been replaced. Please try again."};

// Bytes [offset, offset + length) of the object, as its writer gave them. Takes the manifest out of `object`.
task<S3Result<std::unique_ptr<data::Reader>>> open_reader(const Service& service, const Request& request,
                                                          const Encryption& encryption, metadata::Object& object,
                                                          std::uint64_t offset, std::uint64_t length);

std::vector<Span> spans_of(const metadata::Manifest& manifest);

}  // namespace gabion::gateway::s3
