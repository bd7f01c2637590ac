// RenameObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_RenameObject.html
#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/s3/access.h"
#include "gateway/s3/bare_plus.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_headers.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kRenameSource = "x-amz-rename-source";
constexpr std::string_view kClientToken = "x-amz-client-token";
constexpr std::size_t kClientTokenMax = 64;

// What makes two requests the same, besides the token.
constexpr std::string_view kRenameParameters[] = {
    kRenameSource, "if-match", "if-none-match", "if-modified-since", "if-unmodified-since", "x-amz-rename-source-if-match",
    "x-amz-rename-source-if-none-match", "x-amz-rename-source-if-modified-since", "x-amz-rename-source-if-unmodified-since"};

S3Error invalid_rename_header(const Request& request, std::string_view name) {
  const std::string_view value = request.header(name);
  return S3Error(kInvalidArgument)
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", is_valid_utf8(value) ? std::string(value) : std::string());
}

S3Result<std::string> renamed_key(const Request& request, Plus plus) {
  const auto key = percent_decode(request.header(kRenameSource), plus);
  if (!key || key->empty()) return invalid_rename_header(request, kRenameSource);
  return request.stored_key(*key);
}

task<S3Result<std::string>> read_renamed(const Service& service, const Request& request) {
  if (const auto plus = evident_plus(request, kRenameSource)) co_return renamed_key(request, *plus);
  objects::Source source;
  source.bucket = objects::BucketRef::parse(request.target.bucket);
  CO_TRY(source.object.key, renamed_key(request, Plus::space));
  CO_TRY(std::string literal, renamed_key(request, Plus::literal));
  CO_TRY(const Plus plus, co_await look_up_plus(service, request, std::move(source), std::move(literal)));
  co_return renamed_key(request, plus);
}

// Clients that hear nothing of a renaming that took place ask for it again, with the same token.
S3Result<> read_token(const Request& request, objects::RenameOptions& options) {
  const std::string* token = request.find_header(kClientToken);
  if (!token) return {};
  const auto is_allowed = [](char c) { return c > ' ' && c <= '~'; };
  if (token->empty() || token->size() > kClientTokenMax || !std::all_of(token->begin(), token->end(), is_allowed)) {
    return invalid_rename_header(request, kClientToken);
  }
  options.token = *token;
  for (const std::string_view name : kRenameParameters) {
    options.parameters.append(1, '\0').append(request.joined_header(name).value_or(""));
  }
  return {};
}

// The conditions on dates, about what has the new name.
S3Result<> check_replaced(const Service& service, const Request& request, const metadata::Version* replaced) {
  if (replaced) return check_replaced_conditions(request, *replaced, service.clock.wall());
  if (request.has_header("if-modified-since")) return S3Error(kPreconditionFailed).with("Condition", "If-Modified-Since");
  return {};
}

}  // namespace

task<S3Result<>> rename_object(const Service& service, Request& request) {
  CO_CHECK(refuse_version_id(request));
  CO_TRY(const std::string from, co_await read_renamed(service, request));
  objects::RenameOptions options;
  CO_CHECK(read_token(request, options));
  options.conditions = write_conditions(request);
  options.check_source = [&](const metadata::Version& source) {
    return check_rename_conditions(request, source, service.clock.wall());
  };
  if (request.has_header("if-modified-since") || request.has_header("if-unmodified-since")) {
    options.check_replaced = [&](const metadata::Version* replaced) { return check_replaced(service, request, replaced); };
  }
  CO_TRY(const metadata::Version renamed, co_await service.objects.rename(request, from, request.target.key, options));
  if (!renamed.version_id().empty()) set_version_headers(request, renamed);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
