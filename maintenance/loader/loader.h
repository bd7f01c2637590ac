// Loader stores whole versions that were made elsewhere or earlier, for restore and import. A version keeps its time, ETag, part
// layout, checksum, lock and other attributes. Nothing is authorized and no quota applies. Thread-safe; everything that it is
// given must outlive it. See docs/design/import.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/rng.h"
#include "gateway/data/data_store.h"
#include "gateway/iam/credentials.h"
#include "metadata/metadata.h"

namespace gabion::loader {

// Opens the content from `offset` to its end: plaintext, or for SSE-C what the client's key has made of it. It is called again,
// with the offset reached, if reading fails with unavailable or deadline. Other errors are returned by load() as they are.
using OpenContent = std::function<task<Result<std::unique_ptr<gateway::data::Reader>>>(std::uint64_t offset)>;

// A version of the same bucket. The id is the stored one, and empty for the null version.
struct VersionRef {
  std::string key;
  std::string version_id;
};

inline constexpr std::uint64_t kRepairedBytesMax = 5 * GiB;

enum class Identity {
  // It keeps its sequence and version id, and so its place among the versions of its key. Loading it again changes nothing.
  // The versions of a key may come in any order; on a disk the current one must come first.
  original,
  // It becomes the current version, with a new id: the versions of a key must come oldest first.
  fresh,
  // The same, as the null version.
  fresh_null,
  // `version` is a stored one, of at most kRepairedBytesMax, and only its blocks are replaced.
  repaired,
};

struct Item {
  Item() = default;
  std::string key;  // on a disk, the path
  // Every field but `manifest` is kept; it may be a delete marker. With a fresh identity, modified_us 0 means now, and a disk
  // takes only node, mtime_ns and mode of its entry. A storage class that the cluster lacks becomes STANDARD. An empty owner is
  // the bucket's. The key that `encryption` names must exist and be enabled.
  metadata::Version version;
  std::vector<metadata::PartSpan> parts;  // Manifest.parts, with checksums and salts
  Identity identity = Identity::fresh;
  // With a fresh identity: conflict unless the key's newest version, which may be a marker, has this sequence. 0: it has none.
  std::optional<std::uint64_t> after;
  // On a disk, with the original identity: the entries of the folders of the path, outermost first. A folder that has no row
  // yet is made from its entry. Hidden folder rows are restored only in this way, as they exist only above other rows.
  std::vector<metadata::DiskEntry> folders;
  // A loaded version with the same bytes and parts. They are shared if it is still there and is stored in the same way.
  std::optional<VersionRef> same_as;
  OpenContent content;  // not called if the version has no bytes, is there already, or shares its bytes
  // The ETag need not be a digest of the content. Otherwise content that matches neither ETag nor checksum is corrupt.
  bool opaque_etag = false;
  std::uint64_t tier = 0;    // of the version's class, if that is a remote one. The blocks follow in the background
  bool deduplicates = true;  // false where the stored pieces of this content may be damaged
  metadata::Cause cause = metadata::CAUSE_PLAIN;  // for the journal
};

struct Loaded {
  Loaded() = default;
  metadata::Version version;  // as stored; empty if `was_there`
  bool was_there = false;     // with the original identity: it, or what a client has written in its place
  std::uint64_t bytes = 0;    // read from `content`
};

class Loader {
 public:
  Loader(metadata::Metadata& metadata, gateway::data::DataStore& data, const gateway::iam::CredentialSource& accounts,
         Clock& clock, Rng& rng)
      : metadata_(metadata), data_(data), accounts_(accounts), clock_(clock), rng_(rng) {}

  // Takes as long as the content needs; each step has its own deadline. `bucket` must outlive the task.
  // not_found: the bucket or the encryption key is gone. conflict: `after` does not hold, or a lock or a name on a disk is in
  // the way. corrupt: the content has another size or digest. invalid, too_large: no bucket can hold this. After any other
  // error, load it again.
  task<Result<Loaded>> load(const metadata::Bucket& bucket, Item item) const;

  // Aborts the multipart upload that a load of a large version leaves if its node dies and it is not loaded again.
  task<Result<void>> abort_leftovers(metadata::BucketId bucket) const;

 private:
  class Load;

  metadata::Metadata& metadata_;
  gateway::data::DataStore& data_;
  const gateway::iam::CredentialSource& accounts_;
  Clock& clock_;
  Rng& rng_;
};

}  // namespace gabion::loader
