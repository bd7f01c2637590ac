// The data store as operations use it: with the encryption that an object has. References must outlive the tasks.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "gateway/objects/rules/backend.h"
#include "gateway/objects/rules/customer_key.h"

namespace gabion::gateway::objects {

// Where and how bytes are written in Call::bucket.
struct Destination {
  Destination() = default;
  std::string_view key;
  bool is_object = true;        // false: a part, or bytes that are appended
  bool may_deduplicate = true;
  bool may_share = true;  // the source's blocks. The last attempt of a copy does not, as its group may have them in a tier
  std::string storage_class;  // empty: STANDARD
  Encryption encryption;
  std::vector<Span> spans;  // that the object will have; none for one that is written in one go, or a part
};

// KMS.NotFoundException: there is no key of the name.
task<Outcome<std::unique_ptr<data::Writer>>> open_writer(const Backend& backend, const Call& call, const Destination& to,
                                                         std::optional<std::uint64_t> size_hint);
// Where there are no bytes to write, or none yet: refuses a named key as open_writer() would.
task<Outcome<>> check_named_key(const Backend& backend, const Call& call, const Destination& to);

// A range of the version's own bytes, as they were written. Takes the manifest out of `object`.
task<Outcome<std::unique_ptr<Reader>>> open_reader(const Backend& backend, const Call& call, const Encryption& encryption,
                                                   metadata::Object& object, ByteRange range);

std::vector<Span> spans_of(const metadata::Manifest& manifest);

// Of an object that is larger, its first so many bytes are deduplicated alone: its list of blocks is read with each GET.
inline constexpr std::uint64_t kDeduplicatedMax = 64 * GiB;
// nullopt: the bucket does not deduplicate.
std::optional<data::DeduplicationScope> scope_of_bucket(const iam::CredentialSource& accounts, const metadata::Bucket& bucket,
                                                        std::string_view key);
// The bucket's setting. The bytes of an SSE-C object are never compressed: they are ciphertext already.
bool compresses(const iam::CredentialSource& accounts, const metadata::Bucket& bucket);

// Fails for a version that a deep scrub has found to have the wrong bytes.
Outcome<> check_not_known_wrong(const Backend& backend, const metadata::Version& version);

}  // namespace gabion::gateway::objects
