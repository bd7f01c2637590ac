#include "gateway/reports/inventory_rows.h"

#include <algorithm>
#include <boost/json.hpp>

#include "common/check.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/checksum.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/encryption.pb.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::reports {
namespace {

using Row = InventoryRow;

std::string truth(bool value) { return value ? "true" : "false"; }

objects::ObjectEncryption encryption_of(const Row& row) {
  objects::ObjectEncryption out;
  if (!out.ParseFromString(row.version.encryption())) out.Clear();
  return out;
}

std::string encryption_status(const Row& row) {
  const objects::ObjectEncryption encryption = encryption_of(row);
  if (!encryption.nonce().empty()) return "SSE-C";
  return encryption.named_key() ? "SSE-KMS" : "SSE-S3";
}

std::string lock_mode(const Row& row) {
  const metadata::LockMode mode = row.version.lock().mode();
  return mode == metadata::LOCK_NONE ? "" : mode == metadata::LOCK_COMPLIANCE ? "COMPLIANCE" : "GOVERNANCE";
}

std::string checksum_name(const Row& row) {
  const s3::ChecksumKind* const kind = s3::checksum_kind(row.listed.checksum_algorithm);
  return kind ? std::string(kind->name) : std::string();
}

const std::string& owner_of(const Row& row, const std::string& bucket_owner) {
  return row.listed.owner.empty() ? bucket_owner : row.listed.owner;
}

std::string access_control_list(const Row& row) {
  boost::json::array grants;
  const std::string bucket_owner(row.owner);
  for (const objects::Grant& grant : objects::acl_of_object(row.version.acl(), owner_of(row, bucket_owner)).grants) {
    const std::string_view group = objects::group_uri(grant.grantee);
    boost::json::object& entry = grants.emplace_back(boost::json::object()).get_object();
    if (group.empty()) entry["canonicalId"] = grant.grantee;
    else entry["uri"] = group;
    entry["type"] = group.empty() ? "CanonicalUser" : "Group";
    entry["permission"] = objects::name_of(grant.permission);
  }
  boost::json::object list;
  list["version"] = "2022-11-10";
  list["status"] = "AVAILABLE";
  list["grants"] = std::move(grants);
  return base64_encode(as_bytes(boost::json::serialize(list)));
}

std::string unless_marker(const Row& row, std::string text) { return row.listed.delete_marker ? std::string() : std::move(text); }
std::string nothing(const Row&) { return {}; }

constexpr InventoryColumns::Column kColumns[] = {
    {"Bucket", false, [](const Row& row) { return std::string(row.bucket); }},
    {"Key", false, [](const Row& row) { return percent_encode(row.listed.key, Slash::keep); }},
    {"VersionId", false, [](const Row& row) { return objects::version_text(row.version_ids, row.listed.version_id); }},
    {"IsLatest", false, [](const Row& row) { return truth(row.listed.current); }},
    {"IsDeleteMarker", false, [](const Row& row) { return truth(row.listed.delete_marker); }},
    {"Size", false, [](const Row& row) { return unless_marker(row, std::to_string(row.listed.size)); }},
    {"LastModifiedDate", false, [](const Row& row) { return iso_date(row.listed.modified / 1'000'000 * 1'000'000); }},
    {"ETag", false,
     [](const Row& row) { return unless_marker(row, objects::etag_text(row.listed.etag, row.listed.etag_parts)); }},
    {"StorageClass", false,
     [](const Row& row) { return unless_marker(row, row.listed.storage_class.empty() ? "STANDARD" : row.listed.storage_class); }},
    {"IsMultipartUploaded", false, [](const Row& row) { return unless_marker(row, truth(row.listed.etag_parts != 0)); }},
    {"ReplicationStatus", false, &nothing},
    {"EncryptionStatus", true, [](const Row& row) { return unless_marker(row, encryption_status(row)); }},
    {"ObjectLockRetainUntilDate", true,
     [](const Row& row) { return row.version.lock().until_us() == 0 ? std::string() : iso_date(row.version.lock().until_us()); }},
    {"ObjectLockMode", true, &lock_mode},
    {"ObjectLockLegalHoldStatus", true,
     [](const Row& row) { return std::string(!row.version.has_lock() ? "" : row.version.lock().legal_hold() ? "On" : "Off"); }},
    {"IntelligentTieringAccessTier", false, &nothing},
    {"BucketKeyStatus", true,
     [](const Row& row) { return unless_marker(row, encryption_of(row).bucket_key() ? "ENABLED" : "DISABLED"); }},
    {"ChecksumAlgorithm", false, &checksum_name},
    {"ObjectAccessControlList", true, [](const Row& row) { return unless_marker(row, access_control_list(row)); }},
    {"ObjectOwner", false,
     [](const Row& row) { return row.listed.owner.empty() ? std::string(row.owner) : row.listed.owner; }},
};

const InventoryColumns::Column* find_column(std::string_view name) {
  const auto has_name = [&](const InventoryColumns::Column& column) { return column.name == name; };
  const auto found = std::find_if(std::begin(kColumns), std::end(kColumns), has_name);
  GABION_CHECK(found != std::end(kColumns), "there is a column for each field that can be asked for");
  return &*found;
}

}  // namespace

InventoryColumns::InventoryColumns(const s3::Inventory& inventory) : columns_{find_column("Bucket"), find_column("Key")} {
  if (inventory.all_versions()) {
    for (const std::string_view name : {"VersionId", "IsLatest", "IsDeleteMarker"}) columns_.push_back(find_column(name));
  }
  for (const std::string& field : inventory.fields()) columns_.push_back(find_column(field));
  // Tables over AWS's lists are positional: they have the order of kColumns, whatever was asked for first.
  std::ranges::sort(columns_);
}

std::string InventoryColumns::schema() const {
  std::string out;
  for (const Column* column : columns_) out.append(out.empty() ? "" : ", ").append(column->name);
  return out;
}

bool InventoryColumns::need_version() const {
  return std::any_of(columns_.begin(), columns_.end(), [](const Column* column) { return column->needs_version; });
}

void InventoryColumns::append(std::string& csv, const InventoryRow& row) const {
  for (const Column* column : columns_) {
    csv.append(column == columns_.front() ? "\"" : ",\"").append(column->value(row)).push_back('"');
  }
  csv.push_back('\n');
}

void refresh(metadata::ListedVersion& listed, const metadata::Version& version) {
  listed.size = version.size();
  listed.modified = version.modified_us();
  listed.etag = version.etag();
  listed.etag_parts = version.etag_parts();
  listed.storage_class = version.storage_class();
  listed.checksum_algorithm = version.checksum().algorithm();
  listed.owner = version.owner();
}

}  // namespace gabion::gateway::reports
