// PUT, POST and DELETE of a container.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/text.h"
#include "gateway/swift/container/container_settings.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::string_view kChangeContainerAction = "s3:PutBucketTagging";

task<Outcome<>> open_container(const Service& service, Request& request, std::string_view action) {
  const objects::BucketRef container = request.container();
  const objects::Intent intent(action);
  co_return co_await service.layer.buckets.open(request, container, intent);
}

// Empty if the request names none.
Outcome<std::string_view> read_storage_policy(const Service& service, const Request& request) {
  const std::string_view wanted = request.head.get("x-storage-policy");
  if (wanted.empty()) return wanted;
  const auto names = storage_policies(service);
  for (const std::string_view name : names) {
    if (equals_ignoring_case(name, wanted)) return name;
  }
  return bad_request(fmt::format("Invalid X-Storage-Policy '{}'. The policies are {}.", quote(wanted), fmt::join(names, ", ")));
}

// Returns whether the container is new.
task<Outcome<bool>> create_container(const Service& service, Request& request, std::string_view policy) {
  objects::NewBucket bucket;
  bucket.tenant = request.tenant;
  bucket.name = request.target.container;
  bucket.container.emplace();
  if (!policy.empty()) bucket.container->set_storage_class(std::string(policy));
  const auto created = co_await service.layer.buckets.create(request, bucket);
  if (!created && created.error().code != &s3::kBucketAlreadyOwnedByYou) co_return created.error();
  co_return created.has_value();
}

// Tools set the key along with other headers, so it is not rejected. The requests of a syncing cluster get 401.
void warn_of_sync_key(Request& request) {
  if (request.head.get("x-container-sync-key").empty()) return;
  request.set_header("Warning", R"(299 - "Container sync is not supported; the sync key grants no access")");
}

}  // namespace

task<Outcome<>> put_container(const Service& service, Request& request) {
  const objects::BucketRef container = request.container();
  CO_CHECK(co_await service.layer.buckets.open_tenant(request, container, "s3:CreateBucket"));
  if (container.name == "." || container.name == "..") co_return bad_request("A container cannot be named '.' or '..'");
  CO_TRY(ContainerChanges changes, read_container_changes(request.head));
  warn_of_sync_key(request);
  CO_TRY(const std::string_view policy, read_storage_policy(service, request));
  CO_TRY(const bool is_new, co_await create_container(service, request, policy));
  const bool has_changes = changes.changes_document() || changes.versions_enabled;
  if (is_new && !has_changes) co_return co_await request.respond_empty(201);

  const auto opened = co_await open_container(service, request, kChangeContainerAction);
  // Clients PUT the container before each upload. That only updates its time, which a caller without the right can do without.
  if (!opened && !has_changes && policy.empty() && opened.error().code == &s3::kAccessDenied) {
    co_return co_await request.respond_empty(202);
  }
  CO_CHECK(opened);
  if (!policy.empty() && policy != storage_policy_of(service, request.bucket.record, request.bucket.container.get())) {
    co_return Failure(kConflict, "The container exists with another storage policy, which cannot be changed");
  }
  CO_CHECK(co_await change_container(service, request, std::move(changes)));
  co_return co_await request.respond_empty(is_new ? 201 : 202);
}

task<Outcome<>> post_container(const Service& service, Request& request) {
  CO_CHECK(co_await open_container(service, request, kChangeContainerAction));
  CO_TRY(ContainerChanges changes, read_container_changes(request.head));
  warn_of_sync_key(request);
  CO_CHECK(co_await change_container(service, request, std::move(changes)));
  co_return co_await request.respond_empty(204);
}

task<Outcome<>> delete_container(const Service& service, Request& request) {
  CO_CHECK(co_await open_container(service, request, "s3:DeleteBucket"));
  CO_CHECK(co_await service.layer.buckets.remove(request));
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::swift
