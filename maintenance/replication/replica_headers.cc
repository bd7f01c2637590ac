#include "maintenance/replication/replica_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"
#include "gateway/aws/checksum.h"
#include "gateway/objects/versions.h"

namespace gabion::replication {
namespace {

constexpr std::size_t kS3MetadataBytesMax = 2 * KiB;
constexpr std::string_view kMetadataPrefix = "x-amz-meta-";
// A version also has headers that only Swift or policies see.
constexpr std::string_view kReplicatedHeaders[] = {
    "cache-control", "content-disposition", "content-encoding", "content-language", "expires", "x-amz-website-redirect-location"};

std::string stamp_metadata_header() { return std::string(kMetadataPrefix).append(gateway::objects::kStampMetadata); }

bool is_sendable(std::string_view name, std::string_view value) {
  const auto in_name = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string::npos;
  };
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; };
  return std::ranges::all_of(name, in_name) && std::ranges::none_of(value, is_control);
}

bool is_retained(const metadata::Lock& lock, WallMicros now) {
  return lock.mode() != metadata::LOCK_NONE && lock.until_us() > now;
}

std::string_view mode_name(const metadata::Lock& lock) {
  return lock.mode() == metadata::LOCK_COMPLIANCE ? "COMPLIANCE" : "GOVERNANCE";
}

// Without the stamp, which would not fit, a restart may send the version twice.
void add_user_metadata(const metadata::Version& version, const Stamp& stamp, s3client::Fields& out) {
  std::size_t bytes = stamp_metadata_header().size() + stamp.text().size();
  for (const metadata::Pair& pair : version.user_metadata()) {
    if (pair.name() == gateway::objects::kStampMetadata) continue;
    out[std::string(kMetadataPrefix) + pair.name()] = trim(pair.value());
    bytes += kMetadataPrefix.size() + pair.name().size() + pair.value().size();
  }
  if (bytes <= kS3MetadataBytesMax) out[stamp_metadata_header()] = stamp.text();
}

void add_tags_and_lock(const metadata::Version& version, WallMicros now, s3client::Fields& out) {
  for (const metadata::Pair& tag : version.tags()) {
    std::string& tags = out["x-amz-tagging"];
    tags += fmt::format("{}{}={}", tags.empty() ? "" : "&", percent_encode(tag.name(), Slash::encode),
                        percent_encode(tag.value(), Slash::encode));
  }
  if (version.lock().legal_hold()) out["x-amz-object-lock-legal-hold"] = "ON";
  if (!is_retained(version.lock(), now)) return;
  out["x-amz-object-lock-mode"] = mode_name(version.lock());
  out["x-amz-object-lock-retain-until-date"] = iso_date(version.lock().until_us());
}

s3client::Request attribute_request(const s3client::ObjectName& replica, const char* subresource, const std::string& xml) {
  s3client::Request out("PUT", replica);
  out.query[subresource];
  out.body = s3client::Body(Bytes::copy_of(xml));
  return out;
}

std::string tagging_document(const metadata::Version& version) {
  std::string xml = "<Tagging><TagSet>";
  for (const metadata::Pair& tag : version.tags()) {
    xml += fmt::format("<Tag><Key>{}</Key><Value>{}</Value></Tag>", escape_markup(tag.name()), escape_markup(tag.value()));
  }
  return xml + "</TagSet></Tagging>";
}

// nullopt if the replica is retained at least as well.
std::optional<s3client::Request> retention_change(const s3client::ObjectName& replica, const s3client::Answer& head,
                                                  metadata::Lock lock, WallMicros now) {
  if (!is_retained(lock, now)) return {};
  constexpr WallMicros kPrecision = 1'000'000;
  const WallMicros until = parse_iso_date(head.header("x-amz-object-lock-retain-until-date")).value_or(0);
  const bool is_compliance = until > now && head.header("x-amz-object-lock-mode") == "COMPLIANCE";
  if (until + kPrecision > lock.until_us() && (is_compliance || lock.mode() == metadata::LOCK_GOVERNANCE)) return {};
  if (is_compliance) lock.set_mode(metadata::LOCK_COMPLIANCE);
  return s3client::retention_request(replica, mode_name(lock), std::max<WallMicros>(until, lock.until_us()));
}

}  // namespace

Result<s3client::Fields> replica_headers(const metadata::Version& version, const Rule& rule, const Stamp& stamp, WallMicros now) {
  s3client::Fields out;
  out[std::string(gateway::objects::kStampHeader)] = stamp.text();
  if (!version.content_type().empty()) out["content-type"] = version.content_type();
  for (const metadata::Pair& header : version.headers()) {
    const std::string name = to_lower(header.name());
    if (std::ranges::count(kReplicatedHeaders, name) != 0) out[name] = header.value();
  }
  add_user_metadata(version, stamp, out);
  add_tags_and_lock(version, now, out);
  if (!rule.storage_class().empty()) out["x-amz-storage-class"] = rule.storage_class();
  if (!rule.kms_key().empty()) {
    out["x-amz-server-side-encryption"] = "aws:kms";
    out["x-amz-server-side-encryption-aws-kms-key-id"] = rule.kms_key();
  }
  for (const auto& [name, value] : out) {
    if (is_sendable(name, value)) continue;
    return Error(Errc::invalid,
                 fmt::format("the header {} has characters that S3 cannot carry", percent_encode(name, Slash::keep)));
  }
  return out;
}

s3client::Fields digest_headers(const metadata::Version& version) {
  s3client::Fields out;
  if (version.etag_parts() != 0) return out;
  out["content-md5"] = base64_encode(as_bytes(version.etag()));
  const metadata::Checksum& checksum = version.checksum();
  const auto* const kind = gateway::s3::checksum_kind(checksum.algorithm());
  // Few servers know the algorithms after SHA-256.
  if (kind != nullptr && checksum.algorithm() <= metadata::SHA256 && !checksum.composite()) {
    out[std::string(kind->header)] = base64_encode(as_bytes(checksum.value()));
  }
  return out;
}

bool has_metadata(const s3client::Answer& head, const s3client::Fields& wanted) {
  const auto is_metadata = [](const auto& header) {
    const std::string& name = header.first;
    return (name.starts_with(kMetadataPrefix) && name != stamp_metadata_header()) ||
           std::ranges::count(kReplicatedHeaders, name) != 0;
  };
  const auto is_there = [&](const auto& header) {
    return (!is_metadata(header) && header.first != "content-type") || head.header(header.first) == header.second;
  };
  return std::ranges::all_of(wanted, is_there) &&
         std::ranges::count_if(head.headers, is_metadata) == std::ranges::count_if(wanted, is_metadata);
}

bool is_later_write(const s3client::Answer& head, const metadata::Version& version, const Stamp& stamp) {
  // A replica has no stamp if its metadata leaves no room for one.
  std::size_t bytes = stamp_metadata_header().size() + stamp.text().size();
  for (const auto& [name, value] : head.headers) bytes += name.starts_with(kMetadataPrefix) ? name.size() + value.size() : 0;
  const s3client::ObjectInfo there = s3client::object_info(head);
  const bool is_copy = !version.delete_marker() && there.etag == gateway::objects::etag_text(version);
  return !stamp_in(head) && bytes <= kS3MetadataBytesMax && !is_copy &&
         parse_http_date(head.header("last-modified")).value_or(0) > stamp.time;
}

std::vector<s3client::Request> attribute_requests(const s3client::ObjectName& replica, const s3client::Answer& head,
                                                  const metadata::Version& version, bool tags_changed, WallMicros now) {
  std::vector<s3client::Request> out;
  // Not every server tells the number of tags in the answer to a HEAD.
  if (tags_changed || !version.tags().empty() || !head.header("x-amz-tagging-count").empty()) {
    out.push_back(attribute_request(replica, "tagging", tagging_document(version)));
  }
  const metadata::Lock& lock = version.lock();
  if (auto request = retention_change(replica, head, lock, now)) out.push_back(*std::move(request));
  const bool is_held = head.header("x-amz-object-lock-legal-hold") == "ON";
  if (lock.legal_hold() ? !is_held : lock.hold_off() && is_held) {
    const std::string xml = fmt::format("<LegalHold><Status>{}</Status></LegalHold>", lock.legal_hold() ? "ON" : "OFF");
    out.push_back(attribute_request(replica, "legal-hold", xml));
  }
  return out;
}

}  // namespace gabion::replication
