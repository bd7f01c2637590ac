#include "gateway/reports/inventory_list.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "common/async.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/s3/bucket/inventory_body.h"
#include "gateway/objects/names.h"

namespace gabion::gateway::reports {
namespace {

constexpr std::size_t kEntriesListed = 1000;
constexpr std::size_t kVersionsReadAtOnce = 32;
constexpr std::uint64_t kReadingCost = 5;  // reading a version is as much work as listing so many

std::string uuid_of(std::string_view text) {
  const std::string hex = hex_encode(as_bytes(md5(as_bytes(text))));
  const auto part = [&](std::size_t from, std::size_t size) { return std::string_view(hex).substr(from, size); };
  return fmt::format("{}-{}-{}-{}-{}", part(0, 8), part(8, 4), part(12, 4), part(16, 4), part(20, 12));
}

}  // namespace

InventoryList::InventoryList(ListNeeds needs, metadata::Bucket bucket, ListProgress& progress)
    : needs_(std::move(needs)),
      bucket_(std::move(bucket)),
      name_(objects::parse_bucket_name(bucket_.name(), {}).bucket),
      progress_(progress),
      inventory_(progress.inventory()),
      columns_(inventory_) {
  place_.key = progress.key();
  if (progress.has_version()) place_.version = progress.version();
}

task<Result<void>> InventoryList::run(Context ctx) {
  while (!place_.end) {
    CO_TRY(auto listed, co_await next_page(ctx));
    CO_CHECK(co_await append(ctx, std::move(listed)));
    if (file_.size() >= needs_.file_bytes) CO_CHECK(co_await finish_file(ctx));
    CO_CHECK(co_await needs_.keep(false));
  }
  if (has_rows_) CO_CHECK(co_await finish_file(ctx));
  co_return co_await write_manifest(ctx);
}

task<Result<std::vector<metadata::ListedVersion>>> InventoryList::next_page(Context ctx) {
  if (!inventory_.all_versions()) co_return co_await next_current(ctx);
  metadata::ListVersionsRequest request;
  request.bucket = bucket_.id();
  request.prefix = inventory_.filter();
  request.key_marker = place_.key;
  request.version_marker = place_.version;
  request.limit = kEntriesListed;
  CO_TRY(auto page, co_await needs_.metadata.list_versions(ctx, std::move(request)));
  place_.end = !page.truncated;
  if (!page.versions.empty()) {
    place_.key = std::move(page.next_key_marker);
    place_.version = std::move(page.next_version_marker);
  }
  co_return std::move(page.versions);
}

task<Result<std::vector<metadata::ListedVersion>>> InventoryList::next_current(Context ctx) {
  metadata::ListRequest request;
  request.bucket = bucket_.id();
  request.prefix = inventory_.filter();
  request.after = place_.key;
  request.limit = kEntriesListed;
  request.broken_off = place_.broken_off;
  CO_TRY(auto page, co_await needs_.metadata.list_objects(ctx, std::move(request)));
  place_.end = !page.truncated;
  if (!page.last.empty()) place_.key = std::move(page.last);
  place_.broken_off = page.broken_off;
  std::vector<metadata::ListedVersion> out;
  out.reserve(page.objects.size());
  for (metadata::ListedObject& object : page.objects) {
    metadata::ListedVersion& listed = out.emplace_back();
    static_cast<metadata::ListedObject&>(listed) = std::move(object);
    listed.current = true;
  }
  co_return out;
}

// As the version is now; nullopt: it is gone.
task<Result<std::optional<metadata::Version>>> InventoryList::read(Context ctx, const metadata::ListedVersion& listed) {
  constexpr auto kVersion = metadata::Metadata::With::version;
  auto found = inventory_.all_versions()
                   ? co_await needs_.metadata.version(ctx, bucket_.id(), listed.key, listed.version_id, kVersion)
                   : co_await needs_.metadata.object(ctx, bucket_.id(), listed.key, kVersion);
  if (!found && found.error().code == Errc::not_found) co_return std::optional<metadata::Version>();
  if (!found) co_return found.error();
  if (found->version.delete_marker() != listed.delete_marker) co_return std::optional<metadata::Version>();
  co_return std::optional(std::move(found->version));
}

task<Result<void>> InventoryList::append(Context ctx, std::vector<metadata::ListedVersion> listed) {
  co_await needs_.limit.take(listed.size() * (columns_.need_version() ? kReadingCost : 1));
  std::string csv;
  const metadata::Version unread;
  const auto add = [&](const metadata::ListedVersion& one, const metadata::Version& version) {
    columns_.append(csv, {name_, bucket_.owner(), needs_.version_ids, one, version});
  };
  for (std::size_t first = 0; first < listed.size(); first += kVersionsReadAtOnce) {
    const std::size_t end = std::min(listed.size(), first + kVersionsReadAtOnce);
    std::vector<task<Result<std::optional<metadata::Version>>>> reads;
    for (std::size_t i = first; i < end && columns_.need_version(); ++i) reads.push_back(read(ctx, listed[i]));
    const auto versions = co_await gather(std::move(reads));
    for (std::size_t i = first; i < end; ++i) {
      if (versions.empty()) {
        add(listed[i], unread);
        continue;
      }
      const auto& version = versions[i - first];
      if (!version) co_return version.error();
      if (!*version) continue;
      refresh(listed[i], **version);
      add(listed[i], **version);
    }
  }
  has_rows_ = has_rows_ || !csv.empty();
  file_.append(csv);
  co_return Result<void>();
}

// What is in it has to be listed no more.
task<Result<void>> InventoryList::finish_file(Context ctx) {
  std::string body = std::move(file_).finish();
  file_ = Gzip();
  has_rows_ = false;
  ListProgress::File file;
  file.set_key(file_name());
  file.set_size(body.size());
  file.set_md5(md5(as_bytes(body)));
  CO_CHECK(co_await deliver(ctx, file.key(), "application/octet-stream", std::move(body)));
  *progress_.add_files() = std::move(file);
  progress_.set_key(place_.key);
  if (place_.version) progress_.set_version(*place_.version);
  else progress_.clear_version();
  co_return co_await needs_.keep(true);
}

task<Result<void>> InventoryList::write_manifest(Context ctx) {
  const std::string target(objects::parse_bucket_name(inventory_.target(), {}).bucket);
  boost::json::array files;
  std::string links;
  for (const ListProgress::File& file : progress_.files()) {
    boost::json::object& entry = files.emplace_back(boost::json::object()).get_object();
    entry["key"] = file.key();
    entry["size"] = file.size();
    entry["MD5checksum"] = hex_encode(as_bytes(file.md5()));
    links += fmt::format("s3://{}/{}\n", target, file.key());
  }
  boost::json::object manifest;
  manifest["sourceBucket"] = name_;
  manifest["destinationBucket"] = "arn:aws:s3:::" + target;
  manifest["version"] = "2016-11-30";
  manifest["creationTimestamp"] = std::to_string(progress_.started_us() / 1000);
  manifest["fileFormat"] = "CSV";
  manifest["fileSchema"] = columns_.schema();
  manifest["files"] = std::move(files);
  const std::string text = boost::json::serialize(manifest);
  const std::string sum = hex_encode(as_bytes(md5(as_bytes(text))));
  const DatePieces date(progress_.started_us());
  const std::string day = fmt::format("{}-{}-{}", date.year(), date.month(), date.day());
  const std::string time = fmt::format("{}-{}", date.hour(), date.minute());
  const std::string hive = fmt::format("{}hive/dt={}-{}/symlink.txt", folder(), day, time);
  CO_CHECK(co_await deliver(ctx, hive, "text/plain", std::move(links)));
  const std::string place = fmt::format("{}{}T{}Z/", folder(), day, time);
  CO_CHECK(co_await deliver(ctx, place + "manifest.json", "application/json", text));
  // Last: where it is, all is there.
  co_return co_await deliver(ctx, place + "manifest.checksum", "text/plain", sum);
}

task<Result<void>> InventoryList::deliver(Context ctx, std::string key, std::string type, std::string body) {
  objects::Delivery delivery;
  delivery.sender.name = objects::kInventoryService;
  delivery.sender.source_bucket = bucket_.name();
  delivery.sender.source_account = bucket_.owner();
  delivery.bucket = inventory_.target();
  delivery.key = std::move(key);
  delivery.content_type = std::move(type);
  if (!inventory_.target_account().empty()) delivery.expected_owner = inventory_.target_account();
  using Method = objects::EncryptionChoice::Method;
  const std::string& method = inventory_.encryption();
  if (!method.empty()) delivery.encryption.method = method == "aws:kms" ? Method::named_key : Method::tenant_key;
  delivery.encryption.key_id = inventory_.encryption_key();
  delivery.body = std::move(body);
  const auto stored = co_await needs_.deliver(ctx, std::move(delivery));
  if (!stored) co_return delivery_error(stored.error());
  co_return Result<void>();
}

std::string InventoryList::folder() const { return s3::inventory_folder(inventory_, name_); }

// The same for the same piece, whoever writes it.
std::string InventoryList::file_name() const {
  const int number = progress_.files_size();
  const std::string piece = fmt::format("{}/{}/{}/{}", bucket_.name(), inventory_.id(), progress_.started_us(), number);
  return fmt::format("{}data/{}.csv.gz", folder(), uuid_of(piece));
}

}  // namespace gabion::gateway::reports
