// InventoryList writes one list of the objects of a bucket, page by page, into files that are delivered as they become full:
// so its memory does not depend on the bucket. How far it is stands in a ListProgress, by which another node can go on. At
// the end a manifest says what the files are. For one task. Everything that it refers to outlives it.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory-location.html
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/gzip.h"
#include "common/rate_limit.h"
#include "gateway/reports/deliver.h"
#include "gateway/reports/inventory_rows.h"
#include "gateway/reports/progress.pb.h"

namespace gabion::gateway::reports {

class InventoryList {
 public:
  struct ListNeeds {
    metadata::Metadata& metadata;
    data::RateLimit& limit;  // of entries looked at
    const Deliver& deliver;
    const OpaqueIds& version_ids;
    std::size_t file_bytes = 8 * MiB;  // compressed, at least, but for the last one
    // Called now and then, and with `advanced` when the progress is another. An error ends the list.
    std::function<task<Result<void>>(bool advanced)> keep;
  };
  InventoryList(ListNeeds needs, metadata::Bucket bucket, ListProgress& progress);

  task<Result<void>> run(Context ctx);

 private:
  // Where the listing is.
  struct Place {
    std::string key;
    std::optional<std::string> version;
    bool end = false;
    bool broken_off = false;
  };
  task<Result<std::vector<metadata::ListedVersion>>> next_page(Context ctx);
  task<Result<std::vector<metadata::ListedVersion>>> next_current(Context ctx);
  task<Result<void>> append(Context ctx, std::vector<metadata::ListedVersion> listed);
  task<Result<std::optional<metadata::Version>>> read(Context ctx, const metadata::ListedVersion& listed);
  task<Result<void>> finish_file(Context ctx);
  task<Result<void>> write_manifest(Context ctx);
  task<Result<void>> deliver(Context ctx, std::string key, std::string type, std::string body);
  std::string folder() const;
  std::string file_name() const;

  const ListNeeds needs_;
  const metadata::Bucket bucket_;
  const std::string name_;  // of the bucket, as its owner calls it
  ListProgress& progress_;
  const s3::Inventory& inventory_;
  const InventoryColumns columns_;
  Place place_;
  Gzip file_;
  bool has_rows_ = false;  // the file
};

}  // namespace gabion::gateway::reports
