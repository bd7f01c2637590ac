#include "server/admin/buckets/buckets_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/encoding.h"
#include "gateway/iam/accounts.h"
#include "gateway/objects/public_buckets.h"
#include "gateway/objects/versions.h"
#include "server/admin/buckets/inspection_documents.h"
#include "server/admin/buckets/locate.h"
#include "server/admin/buckets/unfinished_uploads.h"
#include "server/admin/disks/disk_call.h"
#include "server/admin/disks/disks_json.h"

namespace gabion::serve {
namespace {

namespace objects = gateway::objects;

constexpr Duration kLocateTime = std::chrono::seconds(20);

struct BucketsCall {
  const BucketsApi::Needs& needs;
  std::vector<std::string> names;  // the tenant, and the bucket or page
  boost::json::object body;
  objects::Call& call;

  const std::string& tenant() const { return names.front(); }
};

// "DOCUMENT_PUBLIC_ACCESS" gives "public-access".
std::string without_enum_prefix(const std::string& name) {
  return doc::enumerator_name(to_lower(std::string_view(name).substr(name.find('_') + 1)));
}

doc::BucketInfo bucket_info(const metadata::Bucket& record) {
  doc::BucketInfo out;
  out.name = objects::name_in_tenant(record.name());
  out.tenant = record.owner();
  out.type = metadata::is_disk(record.id()) ? "disk" : "bucket";
  out.created = doc::Time{record.created_us()};
  const bool is_off = record.versioning() == metadata::VERSIONING_NEVER;
  out.versioning = is_off ? "off" : without_enum_prefix(metadata::Versioning_Name(record.versioning()));
  out.object_lock = record.object_lock();
  for (const metadata::Document& document : record.documents()) {
    if (document.kind() == metadata::DOCUMENT_RESTORE) continue;  // state, not a setting
    out.settings.push_back(without_enum_prefix(metadata::DocumentKind_Name(document.kind())));
  }
  return out;
}

task<std::vector<doc::BucketInfo>> describe_buckets(BucketsCall& request, std::vector<metadata::Bucket> records) {
  const auto sizes = co_await request.needs.layer.buckets.sizes(request.call, records);
  const auto upload_bytes = co_await request.needs.layer.buckets.upload_bytes(request.call, records);
  std::vector<doc::BucketInfo> out;
  out.reserve(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    out.push_back(bucket_info(records[i]));
    if (upload_bytes) out.back().upload_bytes = (*upload_bytes)[i];
    if (!sizes) continue;
    out.back().objects = (*sizes)[i].objects;
    out.back().bytes = (*sizes)[i].bytes;
  }
  co_return out;
}

task<Result<void>> open_named_bucket(BucketsCall& request, std::string name, objects::Intent intent) {
  const objects::BucketRef bucket(request.tenant(), name);
  const auto opened = co_await request.needs.layer.buckets.open(request.call, bucket, intent);
  if (!opened && opened.error().code == &gateway::s3::kNoSuchBucket) {
    co_return Error(Errc::not_found, fmt::format("tenant {} has no bucket named '{}'", request.tenant(), name));
  }
  co_return for_admin(opened);
}

task<Result<doc::BucketInfo>> describe_named_bucket(BucketsCall& request, std::string name) {
  const objects::BucketRef bucket(request.tenant(), name);
  CO_TRY(const auto found, for_admin(co_await request.needs.layer.buckets.peek(request.call, bucket)));
  if (!found) co_return Error(Errc::not_found, fmt::format("tenant {} has no bucket named '{}'", request.tenant(), name));
  std::vector<metadata::Bucket> records(1, found->record);
  const auto described = co_await describe_buckets(request, std::move(records));
  doc::BucketInfo out = described.front();
  out.public_ = objects::is_public_bucket(*found);
  if (*out.public_) out.url = request.needs.s3_url() + objects::visitor_path(found->record);
  co_return out;
}

task<Result<doc::BucketList>> list_tenant_buckets(BucketsCall& request) {
  objects::BucketQuery query;
  const auto after = hex_decode(request.names.size() > 1 ? request.names[1] : "");
  if (!after) co_return Error(Errc::invalid, "the page must be \"next\" of the previous one");
  query.after = *after;
  CO_TRY(auto records, for_admin(co_await request.needs.layer.buckets.list(request.call, query)));
  doc::BucketList out;
  if (records.size() == query.limit) out.next = hex_encode(as_bytes(records.back().name()));
  out.items = co_await describe_buckets(request, std::move(records));
  co_return out;
}

task<Result<doc::BucketInfo>> show_tenant_bucket(BucketsCall& request) {
  return describe_named_bucket(request, request.names[1]);
}

task<Result<doc::BucketInfo>> create_tenant_bucket(BucketsCall& request, doc::BucketRequest given) {
  const objects::Buckets& buckets = request.needs.layer.buckets;
  objects::NewBucket wanted;
  wanted.name = given.name;
  wanted.object_lock = given.object_lock == true;
  if (!objects::is_valid_bucket_name(wanted.name)) {
    co_return Error(Errc::invalid,
                    fmt::format("'{}' is not a valid bucket name: use 3 to 63 lower-case letters, digits, dots and "
                                "hyphens, and no reserved name",
                                wanted.name));
  }
  const objects::BucketRef bucket(request.tenant(), wanted.name);
  CO_CHECK(for_admin(co_await buckets.open_tenant(request.call, bucket, "s3:CreateBucket")));
  CO_CHECK(for_admin(co_await buckets.create(request.call, wanted)));
  if (given.versioning == true && !wanted.object_lock) {
    const objects::Intent intent("s3:PutBucketVersioning");
    const objects::VersioningChange change;
    CO_CHECK(co_await open_named_bucket(request, wanted.name, intent));
    CO_CHECK(for_admin(co_await buckets.set_versioning(request.call, change)));
  }
  co_return co_await describe_named_bucket(request, wanted.name);
}

task<Result<doc::Deleted>> delete_tenant_bucket(BucketsCall& request) {
  const std::string& name = request.names[1];
  const objects::Intent intent("s3:DeleteBucket");
  CO_CHECK(co_await open_named_bucket(request, name, intent));
  const auto removed = co_await request.needs.layer.buckets.remove(request.call);
  if (!removed && removed.error().code == &gateway::s3::kBucketNotEmpty) {
    co_return Error(Errc::denied, fmt::format("bucket {} has objects or old versions. To destroy it with them, run: gabion admin "
                                              "destroy bucket --tenant {} {}",
                                              name, request.tenant(), name));
  }
  CO_CHECK(for_admin(removed));
  co_return doc::Deleted{name};
}

// A page is named by the last upload of the previous one: "ID-KEY", with the key in hexadecimal.
task<Result<doc::UploadList>> list_unfinished_uploads(BucketsCall& request) {
  constexpr std::size_t kUploadsPerPage = 100;
  metadata::ListUploadsRequest query;
  query.limit = kUploadsPerPage;
  if (request.names.size() > 2) {
    const std::string& position = request.names[2];
    const std::size_t dash = position.rfind('-');
    const auto key = hex_decode(position.substr(dash + 1));
    if (dash == std::string::npos || !key) co_return Error(Errc::invalid, "the page must be \"next\" of the previous one");
    query.upload_id_marker = position.substr(0, dash);
    query.key_marker = *key;
  }
  const objects::Intent intent("s3:ListBucketMultipartUploads");
  CO_CHECK(co_await open_named_bucket(request, request.names[1], intent));
  CO_TRY(const auto page, for_admin(co_await request.needs.layer.uploads.list(request.call, std::move(query))));
  doc::UploadList out;
  if (page.truncated) out.next = page.next_upload_id_marker + "-" + hex_encode(as_bytes(page.next_key_marker));
  const WallMicros now = request.needs.layer.clock().believed();
  for (const metadata::Upload& upload : page.uploads) {
    CO_TRY(const auto progress,
           co_await read_upload_progress(request.needs.metadata, request.call.context, request.call.bucket.record.id(), upload));
    if (!progress) continue;
    const std::uint64_t idle_seconds = (now - std::min(now, progress->last_activity)) / 1'000'000;
    out.items.push_back({upload.key(), upload.id(), progress->bytes, doc::Time{upload.initiated_us()}, idle_seconds});
  }
  co_return out;
}

task<Result<doc::Deleted>> abort_unfinished_upload(BucketsCall& request, doc::UploadName given) {
  if (given.key.empty() || given.upload_id.empty()) co_return Error(Errc::invalid, R"(specify "key" and "uploadId")");
  CO_CHECK(for_admin(objects::check_key(given.key)));
  const objects::Intent intent("s3:AbortMultipartUpload", given.key);
  CO_CHECK(co_await open_named_bucket(request, request.names[1], intent));
  const objects::UploadRef upload{given.key, given.upload_id};
  CO_CHECK(for_admin(co_await request.needs.layer.uploads.abort(request.call, upload)));
  co_return doc::Deleted{given.key};
}

task<Result<metadata::Object>> find_named_object(BucketsCall& request, doc::ObjectName name, bool with_content) {
  objects::ObjectRef ref;
  ref.key = name.key;
  const std::string version = name.version.value_or("");
  if (ref.key.empty()) co_return Error(Errc::invalid, "\"key\" is missing");
  CO_CHECK(for_admin(objects::check_key(ref.key)));
  objects::Intent intent("s3:GetObject", ref.key);
  if (!version.empty()) intent.version = *(ref.version = version);
  CO_CHECK(co_await open_named_bucket(request, request.names[1], intent));
  std::optional<metadata::Version> marker;
  objects::ReadOptions options;
  options.with_content = with_content;
  options.marker = &marker;
  auto found = co_await request.needs.layer.objects.inspect(request.call, "s3:GetObject", ref, options);
  if (found || (!marker && found.error().code->status != 404)) co_return for_admin(std::move(found));
  co_return Error(Errc::not_found,
                  fmt::format("bucket {} has no object '{}'{}{}", request.names[1], ref.key,
                              version.empty() ? "" : " with that version", marker ? ", only a delete marker" : ""));
}

std::vector<doc::NamedValue> named_values(const objects::TagSet& pairs) {
  std::vector<doc::NamedValue> out;
  for (const metadata::Pair& pair : pairs) out.push_back({pair.name(), pair.value()});
  return out;
}

task<Result<doc::ObjectInfo>> stat_tenant_object(BucketsCall& request, doc::ObjectName given) {
  CO_TRY(const metadata::Object found, co_await find_named_object(request, given, false));
  const metadata::Version& version = found.version;
  doc::ObjectInfo out;
  out.bucket = request.names[1];
  out.key = given.key;
  out.version = objects::version_text(request.call.version_ids, version.version_id());
  out.bytes = version.size();
  out.modified = doc::Time{version.modified_us()};
  out.etag = hex_encode(as_bytes(version.etag())) + (version.etag_parts() == 0 ? "" : fmt::format("-{}", version.etag_parts()));
  out.content_type = version.content_type();
  out.storage_class = version.storage_class().empty() ? "STANDARD" : version.storage_class();
  if (const auto& sum = version.checksum(); sum.algorithm() != metadata::CHECKSUM_NONE) {
    out.checksum = metadata::ChecksumAlgorithm_Name(sum.algorithm()) + ":" + base64_encode(as_bytes(sum.value()));
  }
  if (version.has_link()) {
    out.link = without_enum_prefix(metadata::LinkKind_Name(version.link().kind())) + ":" + version.link().target();
  }
  if (version.lock().mode() != metadata::LOCK_NONE) {
    out.lock_mode = without_enum_prefix(metadata::LockMode_Name(version.lock().mode()));
    out.retain_until = doc::Time{version.lock().until_us()};
  }
  if (version.delete_at_us() != 0) out.expires = doc::Time{version.delete_at_us()};
  out.legal_hold = version.lock().legal_hold();
  out.headers = named_values(version.headers());
  out.metadata = named_values(version.user_metadata());
  out.tags = named_values(version.tags());
  co_return out;
}

task<Result<doc::ObjectLocation>> locate_tenant_object(BucketsCall& request, doc::LocateRequest given) {
  const std::uint64_t offset = given.offset.value_or(0);
  CO_TRY(const metadata::Object found, co_await find_named_object(request, {given.key, given.version}, true));
  Context ctx = request.call.context;
  ctx.deadline = std::min(ctx.deadline, request.needs.layer.clock().now() + kLocateTime);
  CO_TRY(doc::ObjectLocation out, co_await locate_object(request.needs.metadata, request.needs.placement, ctx, found, offset));
  out.version = objects::version_text(request.call.version_ids, found.version.version_id());
  co_return out;
}

struct BucketsRoute : RouteTo<BucketsCall> {
  bool changes = false;
};

constexpr std::array kBucketsRoutes = {
    BucketsRoute{route_to<BucketsCall, list_tenant_buckets>(doc::kListBuckets)},
    BucketsRoute{route_to<BucketsCall, list_tenant_buckets>(doc::kListMoreBuckets)},
    BucketsRoute{route_to<BucketsCall, show_tenant_bucket>(doc::kGetBucket)},
    BucketsRoute{route_to<BucketsCall, create_tenant_bucket>(doc::kCreateBucket), true},
    BucketsRoute{route_to<BucketsCall, delete_tenant_bucket>(doc::kDeleteBucket), true},
    BucketsRoute{route_to<BucketsCall, list_unfinished_uploads>(doc::kListUploads)},
    BucketsRoute{route_to<BucketsCall, list_unfinished_uploads>(doc::kListMoreUploads)},
    BucketsRoute{route_to<BucketsCall, abort_unfinished_upload>(doc::kAbortUpload), true},
    BucketsRoute{route_to<BucketsCall, stat_tenant_object>(doc::kStatObject)},
    BucketsRoute{route_to<BucketsCall, locate_tenant_object>(doc::kLocateObject)},
};

AdminResult run_buckets_route(const BucketsApi::Needs& needs, const BucketsRoute& route, AdminCall asked) {
  CO_TRY(const gateway::iam::TenantPtr tenant, co_await needs.accounts.tenant(asked.ctx, asked.name));
  if (route.changes) CO_CHECK(check_not_suspended(*tenant));
  asked.names[0] = tenant->name();
  DiskCall call(needs.layer, asked.ctx, root_of_view(*tenant), objects::Step("AdministerBuckets", route.operation.method, ""));
  (*call).inspects = true;
  BucketsCall request{needs, std::move(asked.names), std::move(asked.body), *call};
  co_return co_await route.run(request);
}

}  // namespace

bool BucketsApi::only_reads(std::string_view path) {
  return std::ranges::any_of(kBucketsRoutes, [path](const BucketsRoute& route) {
    return route.operation.method == "POST" && !route.changes && match_route(route.operation.path, path);
  });
}

AdminRoutes BucketsApi::routes() {
  return bind_routes(kBucketsRoutes, {.is_strict = true}, [this](const BucketsRoute& route, AdminCall call) {
    return run_buckets_route(needs_, route, std::move(call));
  });
}

}  // namespace gabion::serve
