#include <fmt/format.h>

#include <algorithm>

#include "client/s3/client.h"
#include "common/async.h"
#include "common/crypto/digest.h"
#include "maintenance/backup/repository/files.h"

namespace gabion::repository {
namespace {

constexpr int kS3Attempts = 3;
constexpr std::size_t kListPage = 1000;

// A missing bucket must not look like a missing file, which is damage.
Error target_error(Error error) {
  if (error.code == Errc::not_found && s3client::error_code(error) != "NoSuchKey") error.code = Errc::unavailable;
  return error;
}

template <class Call>
auto attempt(Call call) -> decltype(call()) {
  for (int left = kS3Attempts - 1;; --left) {
    auto result = co_await call();
    if (result) co_return result;
    if (left == 0 || result.error().code != Errc::unavailable) co_return target_error(result.error());
  }
}

task<Result<Bytes>> give_once(std::shared_ptr<Bytes> bytes) { co_return std::exchange(*bytes, Bytes()); }

task<Result<std::string>> md5_of_range(Executor blocking, Bytes bytes, s3client::Range range) {
  const auto work = [&] { return md5(bytes.view().subspan(range.offset, range.length)); };
  co_return co_await offload(blocking, work);
}

class S3Target final : public Target {
 public:
  S3Target(std::shared_ptr<s3client::Client> client, std::string bucket, std::string prefix, Executor blocking)
      : client_(std::move(client)), bucket_(std::move(bucket)), prefix_(std::move(prefix)), blocking_(std::move(blocking)) {}

  task<Result<void>> put(std::string name, Bytes content) override {
    const auto call = [&] {
      if (content.size() <= MiB) return client_->put(object(name), s3client::Body(content), s3client::PutOptions());
      s3client::PutOptions options;
      options.md5_of = [this, content](s3client::Range range) { return md5_of_range(blocking_, content, range); };
      s3client::Body body([rest = std::make_shared<Bytes>(content)] { return give_once(rest); }, content.size());
      return client_->put(object(name), std::move(body), std::move(options));
    };
    CO_CHECK(co_await attempt(call));
    co_return Result<void>();
  }

  task<Result<Bytes>> get(std::string name, std::uint64_t offset, std::size_t length) override {
    if (length == 0) co_return Bytes();
    const auto call = [&] { return get_once(name, offset, length); };
    co_return co_await attempt(call);
  }

  task<Result<std::vector<FileInfo>>> list(std::string folder, std::size_t limit) override {
    s3client::ListOptions options;
    options.prefix = folder.empty() ? prefix_ : prefix_ + folder + "/";
    options.delimiter = "/";
    options.limit = static_cast<std::uint32_t>(std::min(limit, kListPage));
    const auto call = [&] { return client_->list_objects(bucket_, options); };
    std::vector<FileInfo> files;
    const auto add = [&](std::string_view key, std::uint64_t size) {
      if (key.size() <= options.prefix.size()) return;  // the marker that consoles make for a folder
      if (key.ends_with('/')) key.remove_suffix(1);
      files.push_back({std::string(key.substr(options.prefix.size())), size});
    };
    for (bool more = true; more && files.size() < limit;) {
      CO_TRY(const s3client::Listing page, co_await attempt(call));
      for (const s3client::Listed& entry : page.entries) add(entry.key, entry.size);
      for (const std::string& below : page.prefixes) add(below, 0);
      more = page.truncated;
      options.after = page.next;
    }
    std::ranges::sort(files, {}, &FileInfo::name);
    if (files.size() > limit) files.resize(limit);
    co_return files;
  }

  task<Result<void>> remove(std::string name) override {
    CO_TRY(const auto versions, co_await versions_below(prefix_ + name));
    // Without a list of versions a plain deletion is all that can be done. erase_deleted() tells whether that was enough.
    if (!versions) co_return co_await remove_version(prefix_ + name, std::string());
    for (const s3client::Listed& version : *versions) {
      if (version.key == prefix_ + name) CO_CHECK(co_await remove_version(version.key, version.version));
    }
    co_return Result<void>();
  }

  task<Result<void>> erase_deleted(std::string folder) override {
    CO_TRY(const auto versions, co_await versions_below(prefix_ + folder + "/", true));
    if (!versions) co_return Result<void>();
    // The oldest first, so that no version becomes current when its marker goes.
    for (auto version = versions->rbegin(); version != versions->rend(); ++version) {
      if (!version->latest || version->delete_marker) CO_CHECK(co_await remove_version(version->key, version->version));
    }
    co_return Result<void>();
  }

 private:
  s3client::ObjectName object(const std::string& name) const { return {bucket_, prefix_ + name}; }

  // Client::get() refuses a range that reaches beyond the end, and the size of a file is not known here.
  task<Result<Bytes>> get_once(std::string name, std::uint64_t offset, std::size_t length) {
    s3client::Request request("GET", object(name));
    request.headers["range"] = fmt::format("bytes={}-{}", offset, offset + length - 1);
    const auto download = co_await client_->send(std::move(request));
    if (!download && s3client::error_code(download.error()) == "InvalidRange") co_return Bytes();
    if (!download) co_return download.error();
    if (offset != 0 && !(*download)->answer.header("content-range").starts_with(fmt::format("bytes {}-", offset))) {
      co_return Error(Errc::unavailable, "the server does not honour requests for a range of an object");
    }
    std::string body;
    for (;;) {
      CO_TRY(const Bytes piece, co_await (*download)->next());
      const std::size_t room = length - body.size();
      body.append(piece.text().substr(0, room));
      if (piece.empty() || piece.size() > room) co_return to_bytes(std::move(body));
    }
  }

  // nullopt: the server has no versions or, unless `strict`, does not let these credentials list them.
  task<Result<std::optional<std::vector<s3client::Listed>>>> versions_below(std::string prefix, bool strict = false) {
    s3client::ListOptions options;
    options.prefix = std::move(prefix);
    const auto call = [&] { return client_->list_versions(bucket_, options); };
    std::vector<s3client::Listed> versions;
    for (;;) {
      const auto page = co_await attempt(call);
      if (!page) {
        const std::string_view code = s3client::error_code(page.error());
        if (code == "NotImplemented" || (code == "AccessDenied" && !strict)) co_return std::nullopt;
        co_return Error(page.error().code, "cannot list old versions at the target: " + page.error().message);
      }
      versions.insert(versions.end(), page->entries.begin(), page->entries.end());
      if (!page->truncated) co_return std::optional(std::move(versions));
      options.after = page->next;
      options.after_version = page->next_version;
    }
  }

  task<Result<void>> remove_version(std::string key, std::string version) {
    const auto call = [&] { return client_->remove(s3client::ObjectName(bucket_, key, version)); };
    const auto removed = co_await attempt(call);
    if (removed || s3client::retry_helps(removed.error()) || removed.error().code == Errc::cancelled) co_return removed;
    // AWS answers AccessDenied for a locked version, and MinIO InvalidRequest.
    co_return Error(Errc::denied, fmt::format("the target refuses to delete {}, which may be under an object lock: {}", key,
                                              removed.error().message));
  }

  const std::shared_ptr<s3client::Client> client_;
  const std::string bucket_;
  const std::string prefix_;  // empty, or ends with a slash
  const Executor blocking_;
};

}  // namespace

std::shared_ptr<Target> s3_target(std::shared_ptr<s3client::Client> client, std::string bucket, std::string_view prefix,
                                  Executor blocking) {
  while (prefix.starts_with('/')) prefix.remove_prefix(1);
  while (prefix.ends_with('/')) prefix.remove_suffix(1);
  return std::make_shared<S3Target>(std::move(client), std::move(bucket), prefix.empty() ? "" : std::string(prefix) + "/",
                                    std::move(blocking));
}

}  // namespace gabion::repository
