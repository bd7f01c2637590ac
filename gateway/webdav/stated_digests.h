// The digests that the headers of a PUT state for its body. It belongs to one task.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "common/crypto/digest.h"
#include "gateway/webdav/errors.h"

namespace gabion::gateway::webdav {

class StatedDigests {
 public:
  // Takes any header, by its name in lower case. Unknown algorithms are skipped.
  Outcome<> read(std::string_view name, std::string_view value);
  void update(ByteView piece);
  // BadDigest unless all of them match.
  Outcome<> finish();

 private:
  struct Stated {
    std::string_view header;
    std::string value;  // raw
    Digest digest;
  };

  Outcome<> read_checksums(std::string_view list);
  Outcome<> read_http_digests(std::string_view header, std::string_view list);
  Outcome<> add(DigestKind kind, std::string_view header, const std::string& value);

  std::map<DigestKind, Stated> stated_;
};

}  // namespace gabion::gateway::webdav
