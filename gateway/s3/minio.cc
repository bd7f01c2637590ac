#include "gateway/s3/minio.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

// A name that ends in '*' is a prefix. The first match counts.
struct Extension {
  std::string_view name;
  std::string_view advice;
};

constexpr std::string_view kUseMetrics = "Prometheus metrics are at /metrics on the admin port.";

constexpr Extension kForceDelete{"x-minio-force-delete",
                                 "Delete each version instead, as `mc rm --recursive --versions --force` does."};
constexpr std::string_view kUnpack = "Unpack the archive and upload its files.";
constexpr Extension kMinioHeaders[] = {
    kForceDelete,
    {"x-minio-force-create", "A bucket that exists is never created again."},
    {"x-minio-extract", "Files inside a ZIP archive cannot be read or listed."},
    {"x-minio-source-*", "`gabion admin import` copies buckets with their times and ETags."},
    {"x-minio-*", "It is an extension of MinIO."},
    {"x-amz-meta-snowball-auto-extract", kUnpack},
    {"x-amz-meta-minio-snowball-*", kUnpack},
};

constexpr Extension kMinioParameters[] = {
    {"replication-*", "`gabion admin` shows and controls replication."},
    {"lambdaArn", "Objects are not transformed when they are read."},
    {"minio-*", "It is an extension of MinIO."},
    {"qos", "`gabion admin` sets rate limits."},
    {"qos-metrics", kUseMetrics},
};

const Extension* find_extension(std::span<const Extension> table, std::string_view name) {
  const auto found = std::ranges::find_if(table, [&](const Extension& each) {
    return each.name.ends_with('*') ? name.starts_with(each.name.substr(0, each.name.size() - 1)) : name == each.name;
  });
  return found == table.end() ? nullptr : &*found;
}

bool is_switched_on(std::string_view value) { return !value.empty() && !equals_ignoring_case(value, "false"); }

S3Result<> check_minio_header(const Request& request, std::string_view name, std::string_view value) {
  if (!name.starts_with("x-minio-") && !name.starts_with("x-amz-meta-")) return {};
  const Extension* const extension = find_extension(kMinioHeaders, name);
  if (extension == nullptr || !is_switched_on(value)) return {};
  if (name == kForceDelete.name && request.route->run == &delete_bucket) return {};
  return not_implemented(name, extension->advice);
}

// "x-amz-meta-build-id" as "X-Amz-Meta-Build-Id", which is how clients look it up. Empty if XML has no such name.
std::string metadata_element(std::string name) {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos) return {};
  for (std::size_t i = 0; i < name.size(); ++i) {
    if ((i == 0 || name[i - 1] == '-') && name[i] >= 'a' && name[i] <= 'z') name[i] = static_cast<char>(name[i] - 'a' + 'A');
  }
  return name;
}

void append_element(std::string& out, std::string_view name, std::string_view text) {
  if (name.empty() || text.empty()) return;
  out.append("<").append(name).append(">");
  append_xml_text(out, text);
  out.append("</").append(name).append(">");
}

// MinIO writes the names of standard headers in lower case.
void append_user_metadata(std::string& out, const metadata::Version& version) {
  out += "<UserMetadata>";
  append_element(out, "content-type", version.content_type());
  for (const metadata::Pair& header : version.headers()) {
    append_element(out, to_lower(metadata_element(to_lower(header.name()))), header.value());
  }
  for (const metadata::Pair& pair : version.user_metadata()) {
    append_element(out, metadata_element("x-amz-meta-" + pair.name()), pair.value());
  }
  out += "</UserMetadata>";
}

}  // namespace

S3Result<> check_minio_extensions(const Request& request) {
  for (const http::Header& header : request.head.headers) TRY_OK(check_minio_header(request, header.name, header.value));
  for (const QueryParameter& parameter : request.uri.query) {
    if (const Extension* const found = find_extension(kMinioParameters, parameter.name)) {
      return not_implemented("?" + parameter.name, found->advice);
    }
    TRY_OK(check_minio_header(request, to_lower(parameter.name), parameter.value));
  }
  if (request.route->run == &list_objects && asks_for_listed_metadata(request)) {
    return not_implemented("?metadata", "Only ListObjectsV2 and ListObjectVersions list metadata.");
  }
  return {};
}

std::string minio_extensions_markdown() {
  std::string out = "| MinIO's extension, answered with 501 | the message adds |\n|---|---|\n";
  for (const Extension& each : kMinioHeaders) out += fmt::format("| `{}` | {} |\n", each.name, each.advice);
  for (const Extension& each : kMinioParameters) out += fmt::format("| `?{}` | {} |\n", each.name, each.advice);
  return out;
}

bool asks_to_force_deletion(const Request& request) { return is_switched_on(request.header(kForceDelete.name)); }

S3Error no_forced_deletion() { return not_implemented(kForceDelete.name, kForceDelete.advice); }

bool asks_for_listed_metadata(const Request& request) { return equals_ignoring_case(request.parameter("metadata"), "true"); }

task<S3Result<std::string>> listed_metadata(const Service& service, const Request& request, std::string key,
                                            std::optional<std::string> version) {
  const std::string_view read_tags = version ? "s3:GetObjectVersionTagging" : "s3:GetObjectTagging";
  const objects::ObjectRef object(std::move(key), std::move(version));
  objects::ReadOptions options;
  options.with_content = false;
  const auto found = co_await service.objects.inspect(request, "s3:GetObject", object, options);
  if (!found && found.error().code->status >= 500) co_return found.error();
  std::string out;
  if (!found) co_return out;  // forbidden, or deleted since it was listed
  // As with HeadObject, the metadata of an object under a customer's key is for those who have that key.
  if (service.objects.encryption_of(request, found->version).stored.nonce().empty()) append_user_metadata(out, found->version);
  if (service.objects.allows(request, read_tags, object.key, &found->version)) {
    append_element(out, "UserTags", tag_header(found->version.tags()));
  }
  co_return out;
}

}  // namespace gabion::gateway::s3
