#include "client/s3/probe.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::s3client {
namespace {

constexpr std::string_view kProbeText = "Gabion wrote this to test the bucket. It can be deleted.\n";

template <class T>
Result<void> needed(std::string_view operation, const Result<T>& result) {
  if (result) return {};
  if (result.error().code == Errc::cancelled) return result.error();
  const Errc code = retry_helps(result.error()) ? Errc::unavailable : Errc::invalid;
  return result.error().within(fmt::format("the target fails {}", operation)).as(code);
}

class Prober {
 public:
  Prober(Client& client, Probe wanted) : client_(client), wanted_(std::move(wanted)), name_(wanted_.object) {}

  task<Result<std::vector<std::string>>> run() {
    auto tried = co_await try_writing();
    if (!tried) co_return tried.error();
    tried = co_await try_reading();
    if (tried && wanted_.verifies_uploads) tried = co_await try_verifying();
    if (tried && wanted_.replicates) tried = co_await try_replicating();
    if (tried && wanted_.locks_until != 0) tried = co_await try_locking();
    const auto removed = co_await try_removing();
    CO_CHECK(tried);
    CO_CHECK(removed);
    co_return std::move(notes_);
  }

 private:
  template <class T>
  Result<void> optional(std::string_view operation, const Result<T>& result, std::string_view consequence) {
    if (!result && retry_helps(result.error())) return needed(operation, result);
    if (!result)
      notes_.push_back(fmt::format("the target refuses {}, so {}: {}", operation, consequence, result.error().message));
    return {};
  }

  task<Result<void>> try_writing() {
    PutOptions options;
    if (!wanted_.storage_class.empty()) options.headers["x-amz-storage-class"] = wanted_.storage_class;
    const auto stored = co_await client_.put(name_, Body(Bytes::copy_of(kProbeText)), std::move(options));
    co_return needed("PutObject", stored);
  }

  task<Result<void>> try_reading() {
    const Range range{1, 5};
    const auto download = co_await client_.get(name_, range);
    if (!download && error_code(download.error()) == "InvalidObjectState") {
      co_return Error(Errc::invalid, "the target puts objects into an archive class, which cannot be read without a restore");
    }
    CO_CHECK(needed("GetObject with a range", download));
    if (wanted_.keeps_forever && !(*download)->answer.header("x-amz-expiration").empty()) {
      co_return Error(Errc::conflict, "a lifecycle rule at the target would delete data that is needed: remove that rule");
    }
    CO_TRY(const std::string text, co_await read_all(**download, kProbeText.size()));
    if (text != kProbeText.substr(range.offset, range.length)) co_return Error(Errc::invalid, "the target returns other bytes");
    ListOptions options;
    options.prefix = name_.key;
    const auto listed = co_await client_.list_objects(name_.bucket, std::move(options));
    CO_CHECK(needed("ListObjectsV2", listed));
    if (std::ranges::count(listed->entries, name_.key, &Listed::key) == 0) {
      co_return Error(Errc::invalid, "the target does not list an object right after it was written");
    }
    const auto absent = co_await client_.get(ObjectName(name_.bucket, name_.key + "-absent"), std::nullopt);
    if (!absent && absent.error().code == Errc::not_found) co_return Result<void>();
    co_return needed("to report a missing object with 404", absent);
  }

  task<Result<void>> try_verifying() {
    const auto head = co_await client_.head(name_);
    CO_CHECK(needed("HeadObject", head));
    const auto proof = co_await upload_proof(client_, name_);
    if (proof && *proof == UploadProof::download) {
      notes_.emplace_back("the target checks no checksum, so every upload is downloaded again to compare it");
    }
    co_return needed("PutObject", proof);
  }

  task<Result<void>> try_replicating() {
    Request tagging("PUT", name_);
    tagging.query["tagging"];
    tagging.body = Body(Bytes::copy_of("<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>"));
    const auto tagged = co_await client_.call(std::move(tagging));
    CO_CHECK(optional("PutObjectTagging", tagged, "objects with tags will fail"));
    PutOptions options;
    options.parts.push_back(kProbeText.size());
    const auto stored = co_await client_.put(name_, Body(Bytes::copy_of(kProbeText)), std::move(options));
    co_return needed("a multipart upload", stored);
  }

  task<Result<void>> try_locking() {
    const auto locked = co_await client_.call(retention_request(name_, "COMPLIANCE", wanted_.locks_until));
    CO_CHECK(needed("PutObjectRetention (is Object Lock enabled on the bucket?)", locked));
    const auto head = co_await client_.head(name_);
    CO_CHECK(needed("HeadObject", head));
    if (head->headers.contains("x-amz-object-lock-retain-until-date")) co_return Result<void>();
    co_return Error(Errc::invalid, "the target does not show the lock of an object; the credentials need s3:GetObjectRetention");
  }

  task<Result<void>> try_removing() {
    ListOptions options;
    options.prefix = name_.key;
    const auto versions = co_await client_.list_versions(name_.bucket, std::move(options));
    if (wanted_.locks_until != 0) co_return needed("ListObjectVersions", versions);
    CO_CHECK(optional("ListObjectVersions", versions, "old versions can be neither found nor deleted there"));
    Result<void> removed;
    if (!versions) removed = co_await client_.remove(name_);
    for (std::size_t i = 0; versions && removed && i < versions->entries.size(); ++i) {
      const Listed& version = versions->entries[i];
      if (version.key == name_.key) removed = co_await client_.remove(ObjectName(name_.bucket, name_.key, version.version));
    }
    // Credentials that may not name a version can still free the space of an unversioned bucket.
    if (!removed && wanted_.must_delete) {
      const auto plain = co_await client_.call(Request("DELETE", name_));
      co_return plain && plain->header("x-amz-delete-marker") != "true" ? Result<void>() : needed("DeleteObject", removed);
    }
    co_return optional("DeleteObject", removed, "no space is freed there");
  }

  Client& client_;
  const Probe wanted_;
  const ObjectName& name_;
  std::vector<std::string> notes_;
};

}  // namespace

task<Result<std::vector<std::string>>> probe(Client& client, Probe wanted) {
  Prober prober(client, std::move(wanted));
  co_return co_await prober.run();
}

task<Result<UploadProof>> upload_proof(Client& client, ObjectName object) {
  const Body body(Bytes::copy_of(kProbeText));
  CO_TRY(const ObjectInfo stored, co_await client.put(object, body, PutOptions()));
  if (stored.etag == hex_encode(as_bytes(md5(as_bytes(kProbeText))))) co_return UploadProof::etag;
  PutOptions wrong;
  wrong.final_headers["content-md5"] = base64_encode(as_bytes(md5(as_bytes(kProbeText.substr(1)))));
  // As a stream, which is not repeated when it is refused.
  Bytes left = body.bytes;
  const Source once = [&left]() -> task<Result<Bytes>> { co_return std::exchange(left, Bytes()); };
  const auto refused = co_await client.put(object, Body(once, body.size), std::move(wrong));
  if (refused) co_return UploadProof::download;
  const std::string code(error_code(refused.error()));
  if (code == "BadDigest" || code == "InvalidDigest") co_return UploadProof::digest;
  if (!is_refusal(refused.error()) || retry_helps(refused.error())) co_return refused.error();
  co_return UploadProof::download;
}

}  // namespace gabion::s3client
