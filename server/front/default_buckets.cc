#include "server/front/default_buckets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/log.h"
#include "maintenance/import/local_s3.h"
#include "server/config/s3_options.h"

namespace gabion::serve {
namespace {

constexpr Duration kDefaultBucketTimeout = std::chrono::seconds(20);

// The actions are those by which `mc anonymous get` recognizes each kind of access.
std::string anonymous_policy(const DefaultBucket& bucket) {
  std::vector<std::string_view> on_bucket = {"GetBucketLocation"}, on_objects;
  if (bucket.downloads) {
    on_bucket.emplace_back("ListBucket");
    on_objects.emplace_back("GetObject");
  }
  if (bucket.uploads) {
    on_bucket.emplace_back("ListBucketMultipartUploads");
    on_objects.insert(on_objects.end(), {"AbortMultipartUpload", "DeleteObject", "ListMultipartUploadParts", "PutObject"});
  }
  const auto allow = [&bucket](const std::vector<std::string_view>& actions, std::string_view keys) {
    return fmt::format(R"({{"Effect":"Allow","Principal":{{"AWS":["*"]}},"Action":["s3:{}"],"Resource":["arn:aws:s3:::{}{}"]}})",
                       fmt::join(actions, R"(","s3:)"), bucket.name, keys);
  };
  return fmt::format(R"({{"Version":"2012-10-17","Statement":[{},{}]}})", allow(on_bucket, ""), allow(on_objects, "/*"));
}

task<Result<void>> create_if_missing(Context ctx, const gateway::iam::Directory& directory, const importer::LocalS3& s3,
                                     DefaultBucket bucket) {
  const auto tenant = directory.tenant(gateway::iam::kDefaultTenant);
  if (!tenant) co_return Error(Errc::unavailable, "the accounts cannot be read");
  const auto root = gateway::iam::root_of(tenant->name(), tenant->data().tenant.id());
  const std::string path = "/" + bucket.name;
  const auto found = co_await s3.send(ctx, root, "HEAD", path, "");
  if (found) co_return Result<void>();
  if (!found.error().is(gateway::s3::kNoSuchBucket.name)) co_return found.error();
  CO_CHECK(co_await s3.send(ctx, root, "PUT", path, ""));
  if (bucket.downloads || bucket.uploads)
    CO_CHECK(co_await s3.send(ctx, root, "PUT", path + "?policy", anonymous_policy(bucket)));
  LOG(info, "serve", "created a bucket", field("bucket", bucket.name));
  co_return Result<void>();
}

}  // namespace

task<void> create_default_buckets(const Config& config, const gateway::iam::Directory& directory,
                                  const gateway::s3::Options& options, const gateway::objects::Layer& layer) {
  const importer::LocalS3 s3(options, layer);
  const auto buckets = default_buckets(config);  // the configuration was checked
  for (const DefaultBucket& bucket : *buckets) {
    const Context ctx{.deadline = layer.clock().now() + kDefaultBucketTimeout};
    auto done = co_await layer.credentials().catch_up(ctx);
    if (done) done = co_await create_if_missing(ctx, directory, s3, bucket);
    if (!done) LOG(error, "serve", "cannot set up a bucket", field("bucket", bucket.name), field("error", done.error().message));
  }
}

}  // namespace gabion::serve
