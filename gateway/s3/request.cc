#include "gateway/s3/request.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

// Clients send these empty where their user has set nothing. Guards and sources, such as x-amz-expected-bucket-owner and
// x-amz-copy-source, are not among them: an unset variable must not turn them off.
constexpr std::string_view kOptionalSettings[] = {"x-amz-acl",
                                                  "x-amz-bucket-object-lock-enabled",
                                                  "x-amz-checksum-algorithm",
                                                  "x-amz-checksum-mode",
                                                  "x-amz-checksum-type",
                                                  "x-amz-metadata-directive",
                                                  "x-amz-object-ownership",
                                                  "x-amz-storage-class",
                                                  "x-amz-tagging-directive",
                                                  "x-amz-transition-default-minimum-object-size",
                                                  "x-amz-website-redirect-location"};
constexpr std::string_view kOptionalFamilies[] = {"x-amz-grant-", "x-amz-object-lock-", "x-amz-server-side-encryption",
                                                  "x-amz-copy-source-server-side-encryption-"};

const std::string* unless_unset(std::string_view name, const std::string& value) {
  if (!value.empty()) return &value;
  const auto is_family = [&](std::string_view prefix) { return name.starts_with(prefix); };
  const bool is_optional = std::ranges::count(kOptionalSettings, name) != 0 || std::ranges::any_of(kOptionalFamilies, is_family);
  return is_optional ? nullptr : &value;
}

}  // namespace

S3Result<Target> find_target(std::string_view path, std::string_view host, const std::vector<std::string>& domains) {
  Target out;
  if (auto bucket = bucket_of_host(host, domains)) {
    out.bucket = *std::move(bucket);
    out.key = path.starts_with('/') ? path.substr(1) : path;
    out.virtual_host = true;
  } else {
    path.remove_prefix(std::min(path.find_first_not_of('/'), path.size()));
    const auto slash = path.find('/');
    out.bucket = path.substr(0, slash);
    if (slash != std::string_view::npos) out.key = path.substr(slash + 1);
  }
  if (out.bucket.empty()) return out;
  if (!is_addressable_bucket_name(out.bucket)) return S3Error(kInvalidBucketName).with("BucketName", out.bucket);
  if (!out.key.empty()) TRY_OK(check_key(out.key));
  if (objects::climbs_out(out.key)) return S3Error(kInvalidURI);
  return out;
}

const std::string* Request::find_parameter(std::string_view name) const {
  const QueryParameter* found = uri.find(name);
  return found ? &found->value : nullptr;
}

std::string_view Request::parameter(std::string_view name) const {
  const std::string* value = find_parameter(name);
  return value ? std::string_view(*value) : std::string_view();
}

const std::string* Request::find_header(std::string_view name) const {
  const std::string* sent = head.find(name);
  return sent ? unless_unset(name, *sent) : nullptr;
}

std::string_view Request::header(std::string_view name) const {
  const std::string* value = find_header(name);
  return value ? std::string_view(*value) : std::string_view();
}

std::string Request::stored_key(std::string name) const {
  // A name of only slashes stays, because an empty key would address the bucket.
  if (const auto first = name.find_first_not_of('/'); drops_leading_slash && first != std::string::npos) name.erase(0, first);
  return name;
}

std::optional<std::string> Request::joined_header(std::string_view name) const {
  const std::string* const first = find_header(name);
  if (!first) return std::nullopt;
  std::string out = *first;
  for (const http::Header& line : head.headers) {
    if (line.name == name && &line.value != first) out.append(out.empty() ? "" : ",").append(line.value);
  }
  return out;
}

}  // namespace gabion::gateway::s3
