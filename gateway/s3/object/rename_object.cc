// RenameObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_RenameObject.html
// One command gives an object its new name, and no bytes move. Only where another group of the metadata has the old name are
// there two: a copy, which shares the bytes, and then a deletion.
#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/limits.h"
#include "gateway/s3/names.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_check.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kRenameSource = "x-amz-rename-source";
constexpr std::string_view kClientToken = "x-amz-client-token";
constexpr std::size_t kClientTokenMax = 64;
constexpr std::size_t kKnownTokenBytes = 16;  // that the metadata knows it by
constexpr int kRenameAttempts = 8;             // while others change what has the old or the new name
constexpr ErrorCode kOtherParameters{"IdempotencyParameterMismatch", 400,
                                     "The client token was used before, for a request with other parameters."};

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

S3Result<std::string> read_renamed(const Request& request) {
  const auto key = percent_decode(request.header(kRenameSource), Plus::literal);
  if (!key || key->empty()) return invalid_rename_header(request, kRenameSource);
  TRY_OK(check_key(*key));
  if (*key == request.target.key) return S3Error(kInvalidRequest, "The object has this name already.");
  return *key;
}

// Clients that hear nothing of a renaming that took place ask for it again, with the same token.
S3Result<> read_token(const Request& request, metadata::RenameObject& rename) {
  const std::string* token = request.find_header(kClientToken);
  if (!token) return {};
  const auto is_allowed = [](char c) { return c > ' ' && c <= '~'; };
  if (token->empty() || token->size() > kClientTokenMax || !std::all_of(token->begin(), token->end(), is_allowed)) {
    return invalid_rename_header(request, kClientToken);
  }
  const std::string who = request.authentication.identity ? request.authentication.identity->arn : std::string();
  const std::string asked = std::to_string(rename.bucket()) + '\n' + who + '\n' + *token;
  rename.set_token(sha256(as_bytes(asked)).substr(0, kKnownTokenBytes));
  std::string wish = request.target.key;
  for (const std::string_view name : kRenameParameters) wish.append(1, '\0').append(request.joined_header(name).value_or(""));
  rename.set_wish(sha256(as_bytes(wish)));
  return {};
}

// Whoever renames an object reads it and takes it away.
task<S3Result<KnownBucket>> admit_to_source(const Service& service, const Request& request, std::string key) {
  KnownBucket from = request.bucket;
  for (const std::string_view action : {"s3:GetObject", "s3:DeleteObject"}) {
    auto allowed = admit_to_key(service, request, from, {action}, key);
    if (request.existing_tags.asked) {
      allowed = co_await authorize_with_tags(service, request, from, {action}, key, std::nullopt);
    }
    CO_CHECK(allowed);
  }
  co_return from;
}

// The conditions on dates are decided here, about the version that the command then names.
task<S3Result<>> read_target_conditions(const Service& service, const Request& request, metadata::RenameObject& rename) {
  rename.clear_conditions();
  if (auto conditions = write_conditions(request)) *rename.mutable_conditions() = *std::move(conditions);
  const bool since = request.has_header("if-modified-since");
  if (!since && !request.has_header("if-unmodified-since")) co_return S3Result<>();
  const auto found = co_await service.metadata.object(request.context, rename.bucket(), rename.key(),
                                                      metadata::Metadata::With::version);
  if (!found && found.error().code != Errc::not_found) co_return failure(request, found.error());
  const bool exists = found && !found->version.delete_marker();
  if (!exists && since) co_return S3Error(kPreconditionFailed).with("Condition", "If-Modified-Since");
  if (exists) CO_CHECK(check_replaced_conditions(request, found->version, service.clock.wall()));
  rename.mutable_conditions()->set_if_sequence(exists ? found->version.sequence() : 0);
  co_return S3Result<>();
}

task<S3Result<metadata::Object>> plan_renaming(const Service& service, const Request& request, const KnownBucket& from,
                                               metadata::RenameObject& rename) {
  CO_TRY(auto source, co_await find_object(service, request, from, rename.source(), metadata::Metadata::With::version));
  CO_CHECK(check_rename_conditions(request, source.version, service.clock.wall()));
  CO_CHECK(co_await read_target_conditions(service, request, rename));
  rename.set_source_sequence(source.version.sequence());
  co_return source;
}

// From one group to another. What is written to the old name meanwhile stays: it came after the renaming.
task<Result<metadata::CommandResult>> move_across(const Service& service, const Request& request,
                                                  const metadata::RenameObject& rename, const metadata::Object& source) {
  metadata::Command copy;
  set_origin(request, metadata::CAUSE_COPY, copy);
  metadata::PutObject& put = *copy.mutable_put_object();
  put.set_bucket(rename.bucket());
  put.set_key(rename.key());
  put.set_versioning(rename.versioning());
  if (rename.has_conditions()) *put.mutable_conditions() = rename.conditions();
  *put.mutable_version() = source.version;
  if (source.version.manifest() != 0) {
    put.mutable_share()->set_manifest(source.version.manifest());
    put.mutable_share()->set_length(source.version.size());
    put.mutable_share()->set_group(source.group);
  }
  CO_TRY(auto copied, co_await service.metadata.commit(request.context, std::move(copy)));
  if (copied.outcome() == metadata::SOURCE_GONE) copied.set_outcome(metadata::STALE);
  if (copied.outcome() != metadata::APPLIED) co_return copied;
  metadata::Command removal;
  set_origin(request, metadata::CAUSE_PLAIN, removal);
  metadata::DeleteObject& remove = *removal.mutable_delete_object();
  remove.set_bucket(rename.bucket());
  remove.set_key(rename.source());
  remove.set_versioning(rename.versioning());
  remove.mutable_conditions()->set_if_sequence(source.version.sequence());
  CO_CHECK(co_await service.metadata.commit(request.context, std::move(removal)));
  copied.set_detail(rename.wish());
  co_return copied;
}

// `source`: nullptr when it is only asked whether this has taken place already.
task<Result<metadata::CommandResult>> commit_renaming(const Service& service, const Request& request,
                                                      const metadata::RenameObject& rename, const metadata::Object* source) {
  metadata::Command command;
  set_origin(request, metadata::CAUSE_COPY, command);
  *command.mutable_rename_object() = rename;
  CO_TRY(auto result, co_await service.metadata.commit(request.context, std::move(command)));
  if (result.outcome() != metadata::SOURCE_ELSEWHERE || source == nullptr) co_return result;
  co_return co_await move_across(service, request, rename, *source);
}

}  // namespace

task<S3Result<>> rename_object(const Service& service, Request& request) {
  CO_CHECK(refuse_version_id(request));
  // The new version would get a lock that nobody was permitted to set, or miss the bucket's default.
  if (request.bucket.record.object_lock()) {
    co_return S3Error(kInvalidRequest, "Objects of a bucket with object lock cannot be renamed. Copy them instead.");
  }
  metadata::RenameObject rename;
  rename.set_bucket(request.bucket.record.id());
  rename.set_key(request.target.key);
  rename.set_versioning(request.bucket.record.versioning());
  CO_TRY(*rename.mutable_source(), read_renamed(request));
  CO_CHECK(read_token(request, rename));
  CO_TRY(const KnownBucket from, co_await admit_to_source(service, request, rename.source()));
  metadata::CommandResult result;
  result.set_outcome(metadata::STALE);
  for (int attempt = 0; attempt < kRenameAttempts && result.outcome() == metadata::STALE; ++attempt) {
    auto source = co_await plan_renaming(service, request, from, rename);
    // It may have taken place already: then the token is known, and otherwise the old name has no such version.
    if (!source && rename.token().empty()) co_return source.error();
    if (!source) rename.set_source_sequence(0);
    const bool source_stays = source && keeps_versions(request.bucket.record);
    if (source_stays && attempt == 0) CO_CHECK(co_await make_room(request, source->version.size(), 1));
    auto committed = co_await commit_renaming(service, request, rename, source ? &*source : nullptr);
    if (!committed) co_return failure(request, committed.error());
    if (!source && committed->outcome() != metadata::APPLIED) co_return source.error();
    result = *std::move(committed);
  }
  if (result.outcome() != metadata::APPLIED) co_return refusal(request, result);
  if (result.detail() != rename.wish()) co_return S3Error(kOtherParameters);
  if (!result.version().version_id().empty()) set_version_headers(request, result.version());
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
