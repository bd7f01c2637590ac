#include "gateway/usage/books.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::usage {
namespace {

constexpr std::size_t kListed = 1000;

metadata::Command put_command(metadata::BucketId bucket, std::string name, std::size_t size, std::uint64_t sequence,
                              data::Written written) {
  metadata::Command command;
  metadata::PutObject& put = *command.mutable_put_object();
  put.set_bucket(bucket);
  put.set_key(std::move(name));
  put.mutable_version()->set_size(size);
  put.mutable_conditions()->set_if_sequence(sequence);
  *put.mutable_manifest() = std::move(written.manifest);
  for (metadata::RepairIntent& intent : written.intents) *put.add_intents() = std::move(intent);
  return command;
}

}  // namespace

std::string stock_page(std::uint64_t hour) { return fmt::format("stock/{:010}", hour); }

std::string traffic_page(std::uint64_t hour, std::string_view source, std::size_t page) {
  return fmt::format("{}{}/{:05}", traffic_pages(hour), source, page);
}

std::string traffic_pages(std::uint64_t hour) { return fmt::format("traffic/{:010}/", hour); }

std::uint64_t hour_of_page(std::string_view name) {
  const auto parts = split(name, '/');
  return parts.size() < 2 ? 0 : parse_u64(parts[1]).value_or(0);
}

task<Result<metadata::BucketId>> Books::find_bucket(Context ctx) {
  if (const metadata::BucketId known = bucket_.load()) co_return known;
  CO_TRY(const metadata::Bucket bucket, co_await metadata_.bucket(ctx, name_));
  bucket_.store(bucket.id());
  co_return bucket.id();
}

task<Result<metadata::BucketId>> Books::make_bucket(Context ctx) {
  auto found = co_await find_bucket(ctx);
  if (found || found.error().code != Errc::not_found) co_return found;
  metadata::Command command;
  command.mutable_create_bucket()->set_name(name_);
  CO_CHECK(co_await metadata_.commit(ctx, std::move(command)));  // another node may have been first
  co_return co_await find_bucket(ctx);
}

task<Result<std::uint64_t>> Books::write(Context ctx, std::string name, std::string content, std::uint64_t sequence) {
  CO_TRY(const metadata::BucketId bucket, co_await make_bucket(ctx));
  CO_TRY(const auto writer, co_await data_.write(ctx, name_, content.size()));
  CO_CHECK(co_await writer->append(as_bytes(content)));
  CO_TRY(data::Written written, co_await writer->finish());
  auto command = put_command(bucket, std::move(name), content.size(), sequence, std::move(written));
  const auto result = co_await metadata_.commit(ctx, std::move(command));
  if (data::may_have_committed(result)) writer->release();
  if (!result) co_return result.error();
  if (result->outcome() == metadata::STALE) co_return Error(Errc::conflict, "the usage record was written concurrently");
  if (result->outcome() != metadata::APPLIED) {
    co_return Error(Errc::internal, "cannot commit usage record: " + metadata::Outcome_Name(result->outcome()));
  }
  co_return result->version().sequence();
}

task<Result<std::uint64_t>> Books::sequence_of(Context ctx, std::string name) {
  const auto bucket = co_await find_bucket(ctx);
  if (!bucket && bucket.error().code == Errc::not_found) co_return std::uint64_t{0};
  if (!bucket) co_return bucket.error();
  const auto page = co_await metadata_.object(ctx, *bucket, std::move(name), metadata::Metadata::With::version);
  if (page) co_return page->version.sequence();
  if (page.error().code != Errc::not_found) co_return page.error();
  co_return std::uint64_t{0};
}

task<Result<std::string>> Books::read(Context ctx, std::string name) {
  CO_TRY(const metadata::BucketId bucket, co_await find_bucket(ctx));
  CO_TRY(metadata::Object page, co_await metadata_.object(ctx, bucket, std::move(name), metadata::Metadata::With::manifest));
  std::string content;
  if (page.version.size() == 0) co_return content;
  CO_TRY(const auto reader, co_await data_.read(ctx, page.group, page.version.manifest(), std::move(page.manifest), 0,
                                                page.version.size()));
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) co_return content;
    content += as_text(piece.view());
  }
}

task<Result<std::vector<std::string>>> Books::list(Context ctx, std::string after, std::string before, std::size_t limit) {
  std::vector<std::string> names;
  const auto bucket = co_await find_bucket(ctx);
  if (!bucket && bucket.error().code == Errc::not_found) co_return names;
  if (!bucket) co_return bucket.error();
  metadata::ListRequest request;
  request.bucket = *bucket;
  request.limit = std::min(kListed, limit);
  request.after = std::move(after);
  for (;;) {
    CO_TRY(const metadata::ObjectPage page, co_await metadata_.list_objects(ctx, request));
    for (const metadata::ListedObject& object : page.objects) {
      if (object.key >= before) co_return names;
      names.push_back(object.key);
      if (names.size() == limit) co_return names;
    }
    if (!page.truncated) co_return names;
    request.after = page.last;
    request.broken_off = page.broken_off;
  }
}

task<Result<void>> Books::erase(Context ctx, std::vector<std::string> names) {
  CO_TRY(const metadata::BucketId bucket, co_await find_bucket(ctx));
  metadata::Command command;
  for (std::string& name : names) {
    metadata::DeleteObject& page = *command.mutable_delete_objects()->add_objects();
    page.set_bucket(bucket);
    page.set_key(std::move(name));
  }
  CO_CHECK(co_await metadata_.commit(ctx, std::move(command)));
  co_return Result<void>();
}

}  // namespace gabion::gateway::usage
