// The lines of an inventory: CSV as AWS writes it. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory.html#storage-inventory-contents
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/opaque_ids.h"
#include "gateway/s3/reports.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::reports {

// A version of an object of the bucket that is listed. Views.
struct InventoryRow {
  std::string_view bucket;  // as its owner calls it
  std::string_view owner;   // of the bucket
  const OpaqueIds& version_ids;
  const metadata::ListedVersion& listed;
  const metadata::Version& version;  // empty unless a column needs it
};

class InventoryColumns {
 public:
  explicit InventoryColumns(const s3::Inventory& inventory);

  std::string schema() const;  // "Bucket, Key, Size"
  // Whether a listing does not tell everything that is asked for.
  bool need_version() const;
  void append(std::string& csv, const InventoryRow& row) const;

  struct Column {
    std::string_view name;
    bool needs_version = false;
    std::string (*value)(const InventoryRow& row);  // never with a '"'
  };

 private:
  std::vector<const Column*> columns_;
};

// What a version is by now, into what a listing has told of it.
void refresh(metadata::ListedVersion& listed, const metadata::Version& version);

}  // namespace gabion::gateway::reports
