#include "maintenance/replication/target_identity.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/disk_restore.h"
#include "maintenance/remotes/import_origin.h"

namespace gabion::replication {

task<Result<std::string>> TargetIdentity::read_import_origin(s3client::Client& client) const {
  const auto buckets = co_await client.list_buckets();
  if (!buckets && s3client::retry_helps(buckets.error())) co_return buckets.error();
  WallMicros created = 0;  // the key need not have the right to list buckets
  if (buckets) {
    const auto found = std::ranges::find(*buckets, bucket_, &s3client::ListedBucket::name);
    if (found != buckets->end()) created = found->created;
  }
  co_return remotes::import_origin(remote_, bucket_, url_, created);
}

task<Result<std::string>> TargetIdentity::read_stamp_origins(s3client::Client& client) const {
  s3client::Request request("HEAD", s3client::ObjectName(bucket_, ""));
  request.headers[std::string(gateway::objects::kAskStampHeader)] = "true";
  CO_TRY(const auto head, co_await client.call(std::move(request)));
  co_return std::string(head.header(std::string(gateway::objects::kOriginHeader))) + "," +
      std::string(head.header(std::string(gateway::objects::kFormerOriginsHeader)));
}

task<Result<bool>> TargetIdentity::has_undone(s3client::Client& client, std::string key, gateway::objects::Stamp stamp) const {
  const std::string header(gateway::objects::kUndoneHeader);
  s3client::Request request("HEAD", s3client::ObjectName(bucket_, ""));
  request.headers[std::string(gateway::objects::kAskStampHeader)] = "true";
  request.headers[header] = stamp.text() + " " + hex_encode(as_bytes(key));
  const auto head = co_await client.call(std::move(request));
  if (!head && s3client::retry_helps(head.error())) co_return head.error();
  co_return head.has_value() && head->header(header) == "true";
}

task<Result<bool>> TargetIdentity::is_origin_of(s3client::Client& client, const metadata::Version& version) {
  const metadata::VersionSource& source = version.source();
  if (source.replica()) {
    if (!stamp_origins_) {
      CO_TRY(stamp_origins_, co_await read_stamp_origins(client));
    }
    co_return std::ranges::count(split(*stamp_origins_, ','), source.origin()) != 0;
  }
  if (!remotes::is_import_of(source.origin(), bucket_)) co_return false;
  if (!import_origin_) {
    CO_TRY(import_origin_, co_await read_import_origin(client));
  }
  co_return remotes::is_same_bucket(source.origin(), *import_origin_);
}

}  // namespace gabion::replication
