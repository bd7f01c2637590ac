#include "client/s3/probe.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::s3client {
namespace {

constexpr std::string_view kProbeText = "Gabion wrote this to test the bucket. It can be deleted.\n";

template <class T>
Result<void> needed(std::string_view operation, const Result<T>& result) {
  if (result) return {};
  const Errc code = retry_helps(result.error()) ? Errc::unavailable : Errc::invalid;
  return Error(code, fmt::format("the target fails {}: {}", operation, result.error().message));
}

class Prober {
 public:
  Prober(Client& client, Probe wanted) : client_(client), wanted_(std::move(wanted)), name_(wanted_.object) {}

  task<Result<std::vector<std::string>>> run() {
    auto tried = co_await try_writing();
    if (!tried) co_return tried.error();
    tried = co_await try_reading();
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
    const auto stored = co_await client_.put(name_, Body(Bytes::copy_of(kProbeText)), PutOptions());
    co_return needed("PutObject", stored);
  }

  task<Result<void>> try_reading() {
    const Range range{1, 5};
    const auto download = co_await client_.get(name_, range);
    CO_CHECK(needed("GetObject with a range", download));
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

}  // namespace gabion::s3client
