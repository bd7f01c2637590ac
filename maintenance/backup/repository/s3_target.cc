#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <optional>

#include "client/s3/client.h"
#include "client/s3/retry.h"
#include "common/async.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "maintenance/backup/repository/files.h"
#include "maintenance/backup/repository/past_listing.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kListPage = 1000;
constexpr std::size_t kPartBytes = 5 * MiB;  // the least that S3 takes

// A missing bucket must not look like a missing file, which is damage.
Error target_error(Error error) {
  if (error.code == Errc::not_found && s3client::error_code(error) != "NoSuchKey") error.code = Errc::unavailable;
  return error;
}

class S3Target final : public Target {
 public:
  S3Target(std::shared_ptr<s3client::Client> client, S3Place place, Clock& clock, Executor blocking)
      : client_(std::move(client)),
        bucket_(std::move(place.bucket)),
        prefix_(std::move(place.prefix)),
        locks_for_(place.locks_for),
        clock_(clock),
        blocking_(std::move(blocking)) {
    if (place.as_of != 0) past_.emplace(client_, bucket_, place.as_of);
  }

  task<Result<void>> put(std::string name, Bytes content) override {
    s3client::PutOptions options;
    if (locks_for_ != 0) {
      options.headers["x-amz-object-lock-mode"] = "COMPLIANCE";
      options.headers["x-amz-object-lock-retain-until-date"] = iso_date(clock_.believed() + locks_for_);
    }
    if (content.size() > MiB) {
      const auto digest = [&content] { return base64_encode(as_bytes(md5(content.view()))); };
      std::string encoded = co_await offload(blocking_, digest);
      options.final_headers["content-md5"] = std::move(encoded);
    }
    const auto call = [&] { return client_->put(object(name), s3client::Body(content), options); };
    if (content.size() <= kPartBytes) {
      CO_CHECK(co_await attempt(call));
      co_return Result<void>();
    }
    if (!line_breaks_) {
      const auto whole = co_await call();
      if (whole) co_return Result<void>();
      if (s3client::is_refusal(whole.error()) || !s3client::retry_helps(whole.error())) co_return target_error(whole.error());
    }
    // A thin line may never stay up for a whole pack.
    line_breaks_ = true;
    options.single_max = kPartBytes;
    const auto patient = s3client::with_reconnects(client_, clock_);
    const auto in_parts = co_await patient->put(object(name), s3client::Body(content), options);
    co_return in_parts ? Result<void>() : target_error(in_parts.error());
  }

  WallMicros locks_for() const override { return locks_for_; }

  task<Result<void>> lock(std::string name, WallMicros until) override {
    const auto call = [&] { return client_->call(s3client::retention_request(object(name), "COMPLIANCE", until)); };
    const auto locked = co_await attempt(call);
    if (locked) co_return Result<void>();
    // Servers refuse to shorten a lock.
    const auto present = co_await locked_until(std::move(name));
    co_return present && *present >= until ? Result<void>() : locked.error();
  }

  task<Result<WallMicros>> locked_until(std::string name) override {
    const auto call = [&] { return client_->head(object(name)); };
    CO_TRY(const auto head, co_await attempt(call));
    const auto until = head.headers.find("x-amz-object-lock-retain-until-date");
    co_return until == head.headers.end() ? 0 : parse_iso_date(until->second).value_or(0);
  }

  task<Result<Bytes>> get(std::string name, std::uint64_t offset, std::size_t length) override {
    if (length == 0) co_return Bytes();
    s3client::ObjectName wanted = object(name);
    if (past_) {
      const std::size_t begin = wanted.key.rfind('/') + 1;
      CO_TRY(const auto folder, co_await past_->folder(wanted.key.substr(0, begin)));
      const auto file = folder->find(wanted.key.substr(begin));
      if (file == folder->end()) co_return Error(Errc::not_found, name + " did not exist at that time");
      wanted.version = file->second.version;
    }
    const auto call = [&] { return get_once(wanted, offset, length); };
    co_return co_await attempt(call);
  }

  task<Result<std::vector<FileInfo>>> list(std::string folder, std::size_t limit) override {
    s3client::ListOptions options;
    options.prefix = folder.empty() ? prefix_ : prefix_ + folder + "/";
    options.delimiter = "/";
    options.limit = static_cast<std::uint32_t>(std::min(limit, kListPage));
    const auto call = [&] { return client_->list_objects(bucket_, options); };
    std::vector<FileInfo> files;
    if (past_) {
      CO_TRY(const auto then, co_await past_->folder(options.prefix));
      for (auto file = then->begin(); file != then->end() && files.size() < limit; ++file) {
        files.push_back({file->first, file->second.size});
      }
      co_return files;
    }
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
    if (!versions) co_return co_await check_unversioned();
    // The oldest first, so that no version becomes current when its marker goes.
    for (auto version = versions->rbegin(); version != versions->rend(); ++version) {
      if (!version->latest || version->delete_marker) CO_CHECK(co_await remove_version(version->key, version->version));
    }
    co_return Result<void>();
  }

 private:
  // The client repeats what a server turns down. Here every call may also be repeated after a broken connection.
  template <class Call>
  auto attempt(Call call) -> decltype(call()) {
    constexpr int kAttempts = 3;
    for (int number = 1;; ++number) {
      auto result = co_await call();
      if (result) co_return result;
      const bool broke = result.error().code == Errc::unavailable && !s3client::is_refusal(result.error());
      if (!broke || number == kAttempts) co_return target_error(result.error());
    }
  }

  task<Result<void>> check_unversioned() {
    s3client::Request request("GET", s3client::ObjectName(bucket_, {}));
    request.query["versioning"];
    const auto answer = co_await client_->call(std::move(request));
    if (!answer) co_return answer.error().code == Errc::invalid ? Result<void>() : target_error(answer.error());
    const auto says = [&](std::string_view status) { return answer->body.find(status) != std::string::npos; };
    if (!says(">Enabled<") && !says(">Suspended<")) co_return Result<void>();
    co_return Error(Errc::denied, "the target keeps old versions and does not list them as S3 does; delete them there");
  }

  s3client::ObjectName object(const std::string& name) const { return {bucket_, prefix_ + name}; }

  // Client::get() refuses a range that reaches beyond the end, and the size of a file is not known here.
  task<Result<Bytes>> get_once(s3client::ObjectName name, std::uint64_t offset, std::size_t length) {
    s3client::Request request("GET", std::move(name));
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
        const std::string code(s3client::error_code(page.error()));
        if (code == "NotImplemented" || (code == "AccessDenied" && !strict)) co_return std::nullopt;
        co_return page.error().within("cannot list old versions at the target");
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
    co_return removed.error()
        .within(fmt::format("the target refuses to delete {}, which may be under an object lock", key))
        .as(Errc::denied);
  }

  const std::shared_ptr<s3client::Client> client_;
  const std::string bucket_;
  const std::string prefix_;  // empty, or ends with a slash
  const WallMicros locks_for_;
  Clock& clock_;
  const Executor blocking_;
  std::atomic<bool> line_breaks_{false};
  std::optional<PastListing> past_;
};

}  // namespace

std::shared_ptr<Target> s3_target(std::shared_ptr<s3client::Client> client, S3Place place, Clock& clock, Executor blocking) {
  std::string_view prefix = place.prefix;
  while (prefix.starts_with('/')) prefix.remove_prefix(1);
  while (prefix.ends_with('/')) prefix.remove_suffix(1);
  place.prefix = prefix.empty() ? "" : std::string(prefix) + "/";
  const bool is_past = place.as_of != 0;
  auto target = std::make_shared<S3Target>(std::move(client), std::move(place), clock, std::move(blocking));
  return is_past ? read_only_target(std::move(target)) : target;
}

}  // namespace gabion::repository
