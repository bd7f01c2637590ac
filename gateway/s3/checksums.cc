#include "gateway/s3/checksums.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/crc.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

std::string element_name(const ChecksumKind& kind) { return std::string("Checksum").append(kind.name); }

}  // namespace

std::string checksum_text(std::string_view raw) { return base64_encode(as_bytes(raw)); }

std::string checksum_text(const metadata::Checksum& checksum, std::uint32_t parts) {
  std::string out = checksum_text(checksum.value());
  if (checksum.composite() && parts != 0) out.append("-").append(std::to_string(parts));
  return out;
}

std::string_view checksum_type(bool composite) { return composite ? "COMPOSITE" : "FULL_OBJECT"; }

void set_checksum_headers(Request& request, const metadata::Checksum& checksum, std::uint32_t parts) {
  const ChecksumKind* kind = checksum_kind(checksum.algorithm());
  if (!kind) return;
  request.exchange.set_header(kind->header, checksum_text(checksum, parts));
  request.exchange.set_header("x-amz-checksum-type", checksum_type(checksum.composite()));
}

void write_checksum(XmlWriter& xml, const metadata::Checksum& checksum, std::uint32_t parts) {
  const ChecksumKind* kind = checksum_kind(checksum.algorithm());
  if (kind) xml.text(element_name(*kind), checksum_text(checksum, parts));
}

void write_checksum_type(XmlWriter& xml, const metadata::Checksum& checksum) {
  if (checksum_kind(checksum.algorithm())) xml.text("ChecksumType", checksum_type(checksum.composite()));
}

S3Result<metadata::Checksum> read_checksum(const XmlElement& element) {
  metadata::Checksum out;
  for (const ChecksumKind& kind : checksum_kinds()) {
    const XmlElement child = element.child(element_name(kind));
    if (!child.exists()) continue;
    auto value = parse_checksum(kind, trim(child.text()));
    if (!value || out.algorithm() != metadata::CHECKSUM_NONE) {
      return S3Error(kInvalidRequest, fmt::format("Value for {} is invalid.", element_name(kind)));
    }
    out.set_algorithm(kind.algorithm);
    out.set_value(*std::move(value));
  }
  return out;
}

}  // namespace gabion::gateway::s3
