// Uploads are the multipart uploads of Call::bucket. Each operation authorizes itself. Thread-safe. References must outlive the
// tasks.
#pragma once

#include "gateway/objects/objects.h"

namespace gabion::gateway::objects {

inline constexpr std::uint64_t kPartBytesMin = 5 * MiB;  // of every part but the last
inline constexpr std::uint64_t kObjectBytesMax = 5 * TiB;
inline constexpr std::uint32_t kPartNumberMax = 10'000;

struct UploadRef {
  std::string key, id;
};

struct BegunUpload {
  BegunUpload() = default;
  std::string id;  // unguessable; ids sort by their time
  Encryption encryption;
};

struct StoredPart {
  StoredPart() = default;
  metadata::Part part;
  Encryption encryption;
};

struct PartOptions {
  PartOptions() = default;
  std::uint32_t number = 0;
  std::optional<CustomerKey> customer_key;
};

struct PartToComplete {
  PartToComplete() = default;
  std::uint32_t number = 0;
  std::string etag;  // without quotes
  metadata::Checksum checksum;
};

struct CompleteOptions {
  CompleteOptions() = default;
  std::vector<PartToComplete> parts;
  std::optional<metadata::Preconditions> conditions;
  std::optional<CustomerKey> customer_key;  // not needed, but checked if it is there
  std::string target;                       // on a disk: the file's path, if its folder has moved since the upload began
  // The dialect's checks of the upload before its parts are compared, and of the object that it would become.
  std::function<Outcome<>(const metadata::Upload& upload)> check_upload;
  std::function<Outcome<>(const metadata::Version& version)> check_object;
};

// The checksum of a part for which the client sends none.
metadata::ChecksumAlgorithm part_checksum(const metadata::Upload& upload);
// InvalidRequest if the upload was created with another algorithm.
Outcome<> check_part_checksum(const metadata::Upload& upload, metadata::ChecksumAlgorithm algorithm);
// Whether the caller's user has created it.
bool is_begun_by(const metadata::Upload& upload, const Call& call);

class Uploads {
 public:
  // Checks the dialect's conditions on the source of each attempt, and selects its bytes.
  using SelectRange = std::function<Outcome<ByteRange>(const OpenObject& source)>;

  explicit Uploads(const Backend& backend) : backend_(backend) {}

  // QuotaExceeded unless `expected_bytes` fit now. They are not reserved.
  task<Outcome<BegunUpload>> begin(const Call& call, const std::string& key, const WriteOptions& options,
                                   metadata::ChecksumAlgorithm checksum, bool composite, std::uint64_t expected_bytes = 0) const;
  // For a caller that may add parts to it.
  task<Outcome<metadata::Upload>> find(const Call& call, const UploadRef& upload) const;
  // `upload` comes from find().
  task<Outcome<StoredPart>> put_part(const Call& call, const metadata::Upload& upload, Body& body,
                                     const PartOptions& options) const;
  task<Outcome<StoredPart>> copy_part(const Call& call, const metadata::Upload& upload, const Source& source,
                                      const SelectRange& select, const PartOptions& options) const;
  // Idempotent: a repeated call with the same parts returns the same version.
  task<Outcome<Stored>> complete(const Call& call, const UploadRef& upload, const CompleteOptions& options) const;
  task<Outcome<>> abort(const Call& call, const UploadRef& upload) const;
  task<Outcome<metadata::PartPage>> list_parts(const Call& call, const UploadRef& upload, std::uint32_t after,
                                               std::size_t limit) const;
  // The bytes of one part of an unfinished upload. The caller must be allowed to read and write its key.
  task<Outcome<std::unique_ptr<Reader>>> read_part(const Call& call, const UploadRef& upload, std::uint32_t number) const;
  task<Outcome<metadata::UploadPage>> list(const Call& call, metadata::ListUploadsRequest request) const;

 private:
  const Backend& backend_;
};

}  // namespace gabion::gateway::objects
