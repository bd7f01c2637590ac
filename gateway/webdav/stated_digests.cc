#include "gateway/webdav/stated_digests.h"

#include <fmt/format.h>

#include <utility>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::webdav {
namespace {

Failure digest_mismatch(std::string_view header) {
  return {s3::kBadDigest, fmt::format("The {} header does not match the content.", header)};
}

}  // namespace

Outcome<> StatedDigests::read(std::string_view name, std::string_view value) {
  if (name == "oc-checksum") return read_checksums(value);
  for (const std::string_view header : {"Content-Digest", "Repr-Digest", "Digest"}) {
    if (equals_ignoring_case(name, header)) return read_http_digests(header, value);
  }
  if (name != "content-md5") return {};
  const auto md5 = base64_decode(value);
  if (!md5 || md5->size() != 16) return Failure(s3::kInvalidDigest);
  return add(DigestKind::md5, "Content-MD5", *md5);
}

void StatedDigests::update(ByteView piece) {
  for (auto& [kind, stated] : stated_) stated.digest.update(piece);
}

Outcome<> StatedDigests::finish() {
  for (auto& [kind, stated] : std::exchange(stated_, {})) {
    if (stated.digest.finish() != stated.value) return digest_mismatch(stated.header);
  }
  return {};
}

// "SHA1:HEX MD5:HEX"
Outcome<> StatedDigests::read_checksums(std::string_view list) {
  constexpr std::pair<std::string_view, DigestKind> kKinds[] = {
      {"MD5:", DigestKind::md5}, {"SHA1:", DigestKind::sha1}, {"SHA256:", DigestKind::sha256}};
  for (const std::string_view item : split(list, ' ')) {
    for (const auto& [prefix, kind] : kKinds) {
      if (!equals_ignoring_case(item.substr(0, prefix.size()), prefix)) continue;
      const auto value = hex_decode(item.substr(prefix.size()));
      if (!value) return bad_request("OC-Checksum must have the form ALGORITHM:HEX.");
      TRY_OK(add(kind, "OC-Checksum", *value));
    }
  }
  return {};
}

// "sha-256=:BASE64:;parameter, md5=:BASE64:" (RFC 9530), or without the colons (RFC 3230). Some clients send hexadecimal digits.
Outcome<> StatedDigests::read_http_digests(std::string_view header, std::string_view list) {
  struct Algorithm {
    std::string_view prefix;
    DigestKind kind;
    std::size_t bytes;
  };
  constexpr Algorithm kAlgorithms[] = {{"md5=", DigestKind::md5, 16},
                                       {"sha=", DigestKind::sha1, 20},
                                       {"sha-256=", DigestKind::sha256, 32},
                                       {"sha-512=", DigestKind::sha512, 64}};
  for (const std::string_view member : split(list, ',')) {
    const std::string_view item = trim(member.substr(0, member.find(';')));
    for (const auto& [prefix, kind, bytes] : kAlgorithms) {
      if (!equals_ignoring_case(item.substr(0, prefix.size()), prefix)) continue;
      std::string text(item.substr(prefix.size()));
      std::erase(text, ':');
      while (text.size() % 4 != 0) text.push_back('=');
      const auto value = text.size() == 2 * bytes ? hex_decode(text) : base64_decode(text);
      if (!value || value->size() != bytes) return bad_request(fmt::format("The {} header has a malformed digest.", header));
      TRY_OK(add(kind, header, *value));
    }
  }
  return {};
}

Outcome<> StatedDigests::add(DigestKind kind, std::string_view header, const std::string& value) {
  const auto entry = stated_.try_emplace(kind, Stated{header, value, Digest(kind)}).first;
  if (entry->second.value != value) return digest_mismatch(header);
  return {};
}

}  // namespace gabion::gateway::webdav
