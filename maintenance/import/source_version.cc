#include "maintenance/import/source_version.h"

#include <fmt/format.h>

#include <utility>

#include "common/text.h"
#include "gateway/aws/checksum.h"
#include "gateway/objects/checksums.h"
#include "gateway/objects/retention.h"
#include "gateway/objects/versions.h"
#include "maintenance/import/listings.h"
#include "maintenance/import/local_s3.h"

namespace gabion::importer {
namespace {

constexpr std::uint32_t kLayoutPartsMax = 10'000;

// parse_iso_date() drops the fraction, and a lock must not end earlier than at the source.
std::optional<WallMicros> parse_lock_time(std::string_view text) {
  auto time = parse_iso_date(text);
  const std::size_t dot = text.find('.');
  if (!time || dot == std::string_view::npos) return time;
  std::string digits(text.substr(dot + 1, text.find_first_not_of("0123456789", dot + 1) - dot - 1));
  digits.resize(6, '0');
  return *time + parse_u64(digits).value_or(0);
}

Result<void> read_lock(const s3client::Answer& answer, metadata::Version& version) {
  if (const std::string_view name = answer.header("x-amz-object-lock-mode"); !name.empty()) {
    const auto mode = gateway::objects::parse_lock_mode(name);
    const auto until = parse_lock_time(answer.header("x-amz-object-lock-retain-until-date"));
    if (!mode || !until) return Error(Errc::invalid, "the mode or the date of its retention cannot be read");
    version.mutable_lock()->set_mode(*mode);
    version.mutable_lock()->set_until_us(*until);
  }
  const std::string_view hold = answer.header("x-amz-object-lock-legal-hold");
  if (equals_ignoring_case(hold, "ON")) version.mutable_lock()->set_legal_hold(true);
  if (equals_ignoring_case(hold, "OFF")) version.mutable_lock()->set_hold_off(true);
  return {};
}

// None if the answer has none that is known here.
metadata::Checksum checksum_in(const s3client::Answer& answer) {
  metadata::Checksum out;
  for (const auto& [name, text] : answer.headers) {
    const gateway::s3::ChecksumKind* const kind = gateway::s3::checksum_of_header(name);
    const std::size_t dash = text.find('-');
    const auto value =
        kind == nullptr ? std::nullopt : gateway::s3::parse_checksum(*kind, std::string_view(text).substr(0, dash));
    if (!value) continue;
    out.set_algorithm(kind->algorithm);
    out.set_value(*value);
    out.set_composite(dash != std::string::npos || answer.header("x-amz-checksum-type") == "COMPOSITE");
  }
  return out;
}

// Servers differ in what they say about the checksum of a part, so those of the parts are kept only if they give the object's.
void keep_sound_checksums(metadata::Checksum checksum, loader::Item& item) {
  std::vector<metadata::Part> parts(item.parts.size());
  for (std::size_t i = 0; i < parts.size(); ++i) {
    item.parts[i].mutable_checksum()->clear_composite();
    parts[i].set_size(item.parts[i].size());
    *parts[i].mutable_checksum() = item.parts[i].checksum();
  }
  const metadata::Checksum combined = gateway::objects::combine_checksums(checksum.algorithm(), checksum.composite(), parts);
  const bool adds_up = !combined.value().empty() && combined.value() == checksum.value();
  if (!adds_up) {
    for (metadata::PartSpan& part : item.parts) part.clear_checksum();
  }
  if (!checksum.value().empty() && (adds_up || !checksum.composite())) *item.version.mutable_checksum() = std::move(checksum);
}

bool has_opaque_etag(const s3client::Answer& answer, const s3client::Listed& listed, const metadata::Version& version) {
  const std::string_view method = answer.header("x-amz-server-side-encryption");
  return method.starts_with("aws:kms") || (!method.empty() && version.etag_parts() != 0) ||
         !equals_ignoring_case(gateway::objects::etag_text(version), listed.etag);
}

}  // namespace

class SourceVersion::Stream final : public gateway::data::Reader {
 public:
  Stream(SourceVersion& version, std::unique_ptr<s3client::Download> download)
      : version_(version), download_(std::move(download)) {}

  task<Result<Bytes>> next() override {
    CO_CHECK(version_.job_.check_running());
    CO_TRY(Bytes piece, version_.noted(co_await download_->next()));
    co_await version_.job_.services.pace(piece.size());
    co_return piece;
  }

 private:
  SourceVersion& version_;
  const std::unique_ptr<s3client::Download> download_;
};

s3client::Request SourceVersion::request(const char* method) const {
  s3client::Request out(method, s3client::ObjectName(bucket_.name, listed_.key, listed_.version));
  out.headers["x-amz-checksum-mode"] = "ENABLED";
  return out;
}

task<Result<s3client::Answer>> SourceVersion::ask(const char* method, std::string parameter, std::string value) {
  s3client::Request asked = request(method);
  if (asked.method == "GET") asked.headers.clear();
  if (!parameter.empty()) asked.query[parameter] = std::move(value);
  co_return noted(co_await job_.source->call(std::move(asked)));
}

task<Result<std::unique_ptr<s3client::Download>>> SourceVersion::send(s3client::Request request) {
  CO_TRY(auto download, noted(co_await job_.source->send(std::move(request))));
  const auto served = s3client::object_info(download->answer);
  // MinIO serves the folder markers of an encrypted bucket with a sealed ETag.
  if (served.etag == listed_.etag || (served.size == 0 && listed_.size == 0)) co_return download;
  has_failed_ = true;
  co_return Error(Errc::conflict, "the source serves it with another ETag than it lists");
}

// A server leaves out the headers of a lock if the credentials may not read it.
task<Result<void>> SourceVersion::check_lock_rights() {
  for (const char* const what : {"retention", "legal-hold"}) {
    const auto answer = co_await ask("GET", what, {});
    if (answer) continue;
    if (s3client::retry_helps(answer.error()) || answer.error().code == Errc::cancelled) co_return answer.error();
    if (answer.error().code != Errc::denied) continue;
    co_return answer.error().within(fmt::format("its {} cannot be read", what)).as(Errc::denied);
  }
  has_failed_ = false;
  bucket_.locks_are_readable = true;
  co_return Result<void>();
}

task<Result<metadata::Version>> SourceVersion::read_attributes(const s3client::Answer& answer, bool is_head) {
  metadata::Version version = stored_form(listed_);
  CO_CHECK(read_stored_headers(answer.headers, version));
  CO_CHECK(read_lock(answer, version));
  if (bucket_.record.object_lock() && !bucket_.locks_are_readable) CO_CHECK(co_await check_lock_rights());
  CO_CHECK(co_await add_tags(answer, is_head, version));
  if (bucket_.has_acls) CO_CHECK(co_await add_acl(version));
  co_return version;
}

task<Result<void>> SourceVersion::add_tags(const s3client::Answer& answer, bool is_head, metadata::Version& version) {
  // Several servers count the tags only in the answer to a GET.
  const auto count = parse_u64(answer.header("x-amz-tagging-count"));
  if (count ? *count == 0 : !is_head) co_return Result<void>();
  auto tags = co_await ask("GET", "tagging", {});
  const Result<void> read = tags ? read_tags(std::move(tags->body), version) : Result<void>(tags.error());
  if (read) co_return read;
  const Errc code = read.error().code;
  const bool lacks_tagging = tags || code == Errc::too_large || s3client::error_code(read.error()) == "NotImplemented";
  if (count || (!lacks_tagging && code != Errc::denied)) co_return read;
  if (!lacks_tagging) job_.note(bucket_.name, listed_.key, "the source does not let its tags be read");
  has_failed_ = false;
  co_return Result<void>();
}

task<Result<void>> SourceVersion::add_acl(metadata::Version& version) {
  auto answer = co_await ask("GET", "acl", {});
  const Errc code = answer ? Errc::invalid : answer.error().code;
  if (code != Errc::invalid && code != Errc::denied && code != Errc::too_large) co_return answer.error();
  has_failed_ = false;
  const auto is_whole = answer ? read_acl(std::move(answer->body), bucket_.record.owner(), version) : answer.error();
  const bool is_refused = !answer && code != Errc::too_large && s3client::error_code(answer.error()) != "NotImplemented";
  if (is_refused) job_.note(bucket_.name, {}, "the source does not let the ACLs of its objects be read");
  if (is_whole && !*is_whole) job_.note(bucket_.name, listed_.key, "its ACL has grants to other accounts of the source");
  if (version.acl().empty() || bucket_.takes_acls) co_return Result<void>();
  job_.note(bucket_.name, {}, "its objects' ACLs have no effect, as ACLs are disabled here (BucketOwnerEnforced)");
  co_return Result<void>();
}

task<Result<metadata::Version>> SourceVersion::attributes() {
  CO_TRY(const auto head, co_await send(request("HEAD")));
  co_return co_await read_attributes(head->answer, true);
}

// None if the source does not tell them, or its ETag only looks like that of a multipart upload.
task<Result<std::vector<metadata::PartSpan>>> SourceVersion::read_parts(std::uint32_t count) {
  std::vector<metadata::PartSpan> parts;
  std::uint64_t size = 0;
  for (std::uint32_t number = 1; number <= count && count <= kLayoutPartsMax && size <= listed_.size; ++number) {
    const auto answer = co_await ask("HEAD", "partNumber", std::to_string(number));
    if (!answer && answer.error().code != Errc::invalid) co_return answer.error();
    if (!answer) break;
    metadata::PartSpan& part = parts.emplace_back();
    part.set_number(number);
    part.set_size(s3client::object_info(*answer).size);
    *part.mutable_checksum() = checksum_in(*answer);
    size += part.size();
  }
  has_failed_ = false;
  if (parts.size() != count || size != listed_.size) parts.clear();
  co_return parts;
}

task<Result<loader::Item>> SourceVersion::item() {
  loader::Item item;
  item.key = listed_.key;
  item.identity = is_null(listed_) ? loader::Identity::fresh_null : loader::Identity::fresh;
  item.version = stored_form(listed_);
  if (listed_.delete_marker) co_return item;
  // One request is enough for most objects.
  const std::uint32_t parts = item.version.etag_parts();
  const bool opens = parts == 0 && listed_.size != 0;
  CO_TRY(auto first, co_await send(request(opens ? "GET" : "HEAD")));
  CO_TRY(item.version, co_await read_attributes(first->answer, !opens));
  CO_TRY(item.parts, co_await read_parts(parts));
  if (parts != 0 && item.parts.empty()) job_.note(bucket_.name, listed_.key, "the source does not tell the sizes of its parts");
  keep_sound_checksums(checksum_in(first->answer), item);
  if (first->answer.header("x-amz-server-side-encryption").starts_with("aws:kms") && bucket_.encryption.empty()) {
    job_.note(bucket_.name, {}, "objects with SSE-KMS are encrypted with the tenant's default key here, and reported as AES256");
  }
  item.opaque_etag = has_opaque_etag(first->answer, listed_, item.version);
  if (opens) opened_ = std::move(first);
  item.content = [this](std::uint64_t offset) { return open(offset); };
  co_return item;
}

task<Result<std::unique_ptr<gateway::data::Reader>>> SourceVersion::open(std::uint64_t offset) {
  std::unique_ptr<s3client::Download> download = std::move(opened_);
  if (!download || offset != 0) {
    s3client::Request asked = request("GET");
    asked.headers.clear();
    if (offset != 0) asked.headers["range"] = fmt::format("bytes={}-", offset);
    CO_TRY(download, co_await send(std::move(asked)));
  }
  if (offset != 0 && !download->answer.header("content-range").starts_with(fmt::format("bytes {}-", offset))) {
    has_failed_ = true;
    co_return Error(Errc::unavailable, "the transfer broke off, and the source does not continue it");
  }
  co_return std::unique_ptr<gateway::data::Reader>(std::make_unique<Stream>(*this, std::move(download)));
}

task<Result<metadata::Checksum>> checksum_of(gateway::data::Reader& reader) {
  gateway::s3::ChecksumStream stream(*gateway::s3::checksum_kind(metadata::CRC64NVME));
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader.next());
    if (piece.empty()) break;
    stream.update(piece.view());
  }
  metadata::Checksum checksum;
  checksum.set_algorithm(metadata::CRC64NVME);
  checksum.set_value(stream.finish());
  co_return checksum;
}

}  // namespace gabion::importer
