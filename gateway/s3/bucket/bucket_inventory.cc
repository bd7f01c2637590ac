// Get, List, Put and DeleteBucketInventoryConfiguration:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketInventoryConfiguration.html
#include <algorithm>

#include "gateway/aws/xml_fields.h"
#include "gateway/objects/delivery.h"
#include "gateway/s3/bucket/inventory_body.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kInventoryBodyMax = 64 * KiB;
constexpr int kInventoriesMax = 100;  // they are one document
constexpr int kChangeAttempts = 8;    // while others change them, too
constexpr ErrorCode kNoInventory{"NoSuchConfiguration", 404, "The specified configuration does not exist."};
constexpr ErrorCode kIdMismatch{"IdMismatch", 400, "Document ID does not match the specified configuration ID."};
constexpr ErrorCode kTooManyInventories{"TooManyConfigurations", 400, "A bucket has 100 inventories at most."};
constexpr ErrorCode kInvalidListTarget{"InvalidS3DestinationBucket", 400,
                                       "The destination bucket does not exist, is not owned by the specified account, or does "
                                       "not allow s3.amazonaws.com to write to it."};

struct KnownInventories {
  KnownInventories() = default;
  Inventories all;
  std::uint64_t revision = 0;
};

task<S3Result<KnownInventories>> read_inventories(const Service& service, const Request& request) {
  KnownInventories out;
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_INVENTORY));
  if (!document) co_return out;
  out.revision = document->revision();
  if (!out.all.ParseFromString(document->content())) {
    co_return failure(request, Error(Errc::corrupt, "the inventories of a bucket cannot be read"));
  }
  co_return out;
}

// False: they are others by now.
task<S3Result<bool>> replace_inventories(const Service& service, const Request& request, const KnownInventories& next) {
  const auto set =
      co_await service.buckets.set_document(request, metadata::DOCUMENT_INVENTORY, next.all.SerializeAsString(), next.revision);
  if (!set && set.error().code == &kEntityTooLarge) co_return S3Error(kTooManyInventories);
  if (!set && set.error().code == &objects::kChangedMeanwhile) co_return false;
  CO_CHECK(set);
  co_return true;
}

// Takes the one with this id out; nullopt: there is none.
std::optional<Inventory> take_inventory(Inventories& from, std::string_view id) {
  auto& list = *from.mutable_inventories();
  const auto found = std::find_if(list.begin(), list.end(), [&](const Inventory& each) { return each.id() == id; });
  if (found == list.end()) return std::nullopt;
  Inventory out = std::move(*found);
  list.erase(found);
  return out;
}

S3Result<> add_inventory(Inventories& to, Inventory inventory) {
  take_inventory(to, inventory.id());
  if (to.inventories_size() == kInventoriesMax) return S3Error(kTooManyInventories);
  *to.add_inventories() = std::move(inventory);
  std::sort(to.mutable_inventories()->begin(), to.mutable_inventories()->end(),
            [](const Inventory& a, const Inventory& b) { return a.id() < b.id(); });
  return {};
}

task<S3Result<>> check_list_target(const Service& service, const Request& request, Inventory& inventory) {
  const metadata::Bucket& source = request.bucket.record;
  objects::ServiceCaller sender;
  sender.name = objects::kInventoryService;
  sender.source_bucket = source.name();
  sender.source_account = source.owner();
  const std::string name = inventory.target(), account = inventory.target_account();
  const std::string folder = inventory_folder(inventory, parse_bucket_name(source.name(), {}).bucket);
  const auto named = objects::BucketRef::parse(name);
  const auto target = co_await service.buckets.find_report_target(request, std::move(sender), named, folder);
  if (!target && target.error().code->status >= 500) co_return target.error();
  if (!target || (!account.empty() && account != target->record.owner())) {
    co_return S3Error(kInvalidListTarget).with("DestinationBucket", name);
  }
  inventory.set_target(target->record.name());
  co_return S3Result<>();
}

// As its owner calls it, and others with the tenant's name before it.
Inventory shown(const Request& request, Inventory inventory) {
  const BucketName name = parse_bucket_name(inventory.target(), iam::kDefaultTenant);
  if (name.tenant == request.bucket.record.owner()) inventory.set_target(std::string(name.bucket));
  return inventory;
}

}  // namespace

task<S3Result<>> get_bucket_inventory(const Service& service, Request& request) {
  CO_TRY(auto known, co_await read_inventories(service, request));
  for (Inventory& inventory : *known.all.mutable_inventories()) inventory = shown(request, std::move(inventory));
  const std::string* const id = request.find_parameter("id");
  if (!id) co_return co_await respond_xml(request, inventories_xml(known.all));
  const auto found = take_inventory(known.all, *id);
  if (!found) co_return S3Error(kNoInventory);
  co_return co_await respond_xml(request, inventory_xml(*found));
}

task<S3Result<>> put_bucket_inventory(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kInventoryBodyMax));
  CO_TRY(auto inventory, parse_inventory(std::move(body)));
  if (request.parameter("id") != inventory.id()) co_return S3Error(kIdMismatch);
  CO_CHECK(co_await check_list_target(service, request, inventory));
  for (int attempt = 0; attempt < kChangeAttempts; ++attempt) {
    CO_TRY(auto known, co_await read_inventories(service, request));
    CO_CHECK(add_inventory(known.all, inventory));
    CO_TRY(const bool done, co_await replace_inventories(service, request, known));
    if (!done) continue;
    co_await request.exchange.respond(204, {});
    co_return S3Result<>();
  }
  co_return S3Error(kServiceUnavailable);
}

task<S3Result<>> delete_bucket_inventory(const Service& service, Request& request) {
  for (int attempt = 0; attempt < kChangeAttempts; ++attempt) {
    CO_TRY(auto known, co_await read_inventories(service, request));
    if (!take_inventory(known.all, request.parameter("id"))) co_return S3Error(kNoInventory);
    CO_TRY(const bool done, co_await replace_inventories(service, request, known));
    if (!done) continue;
    co_await request.exchange.respond(204, {});
    co_return S3Result<>();
  }
  co_return S3Error(kServiceUnavailable);
}

}  // namespace gabion::gateway::s3
