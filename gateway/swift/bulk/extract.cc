#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/text.h"
#include "gateway/http/grammar.h"
#include "gateway/swift/bulk/bulk.h"
#include "gateway/swift/bulk/decompressor.h"
#include "gateway/swift/bulk/job.h"
#include "gateway/swift/bulk/tar_reader.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kContainerNameMax = 256;

Error bad_archive(const Error& cause) { return {cause.code, "Invalid Tar File: " + cause.message}; }
Error truncated_archive() { return bad_archive({Errc::invalid, "it is truncated"}); }

// Object names are not paths, but clients that download them treat them as such.
bool climbs_up(std::string_view name) { return std::ranges::count(split(name, '/'), "..") != 0; }

std::string_view without_leading_dots(std::string_view name) {
  while (name.starts_with('/') || name.starts_with("./")) name.remove_prefix(name.find('/') + 1);
  return name;
}

// False if an attribute cannot be a header.
bool add_attributes(http::RequestHead& head, const TarFile& file) {
  constexpr std::string_view kMeta = "user.meta.";
  for (const auto& [key, value] : file.attributes) {
    if (key != "user.mime_type" && !key.starts_with(kMeta)) continue;
    const std::string name = key.starts_with(kMeta) ? "x-object-meta-" + to_lower(key.substr(kMeta.size())) : "content-type";
    const auto fits_name = [](char c) { return http::is_token_char(c) || http::is_non_ascii(c); };
    if (!std::ranges::all_of(name, fits_name) || std::ranges::any_of(value, http::is_control)) return false;
    std::erase_if(head.headers, [&](const http::Header& header) { return header.name == name; });
    head.headers.push_back({name, std::string(trim(value))});
  }
  return true;
}

class Extraction {
 public:
  Extraction(const Request& request, BulkJob& job) : request_(request), job_(job) {}
  task<Result<void>> run(std::optional<Compression> compression);

 private:
  task<Result<bool>> fill();
  task<Result<ByteView>> read_file();
  task<Result<void>> store_file();
  task<Result<int>> ensure_container(std::string container);
  task<int> put(std::string container, std::string object);

  const Request& request_;
  BulkJob& job_;
  std::optional<Decompressor> decompressor_;
  TarReader tar_;
  ByteView received_, input_;     // before and after decompression
  std::optional<Error> failure_;  // of the archive, while a file was being read
  std::set<std::string> containers_;
};

// False at the end of the archive.
task<Result<bool>> Extraction::fill() {
  while (input_.empty()) {
    CO_CHECK(co_await job_.keep_alive());
    if (decompressor_) {
      const auto expanded = decompressor_->next(received_);
      if (!expanded) co_return bad_archive(expanded.error());
      input_ = *expanded;
      if (!input_.empty() || !received_.empty()) continue;
    }
    CO_TRY(const ByteView piece, co_await request_.exchange.read_body());
    if (piece.empty()) co_return false;
    (decompressor_ ? received_ : input_) = piece;
  }
  co_return true;
}

task<Result<ByteView>> Extraction::read_file() {
  if (tar_.content_left() == 0) co_return ByteView();
  const auto more = co_await fill();
  if (more && *more) co_return tar_.read_content(input_);
  failure_ = more ? truncated_archive() : more.error();
  co_return *failure_;
}

// Returns the status of a creation that failed, or 0. The upload may succeed all the same, through an ACL.
task<Result<int>> Extraction::ensure_container(std::string container) {
  if (container.size() > kContainerNameMax || !containers_.insert(container).second) co_return 0;
  if (containers_.size() > kExtractedContainersMax) {
    co_return Error(Errc::invalid, fmt::format("More than {} containers to create from tar.", kExtractedContainersMax));
  }
  const std::string target = request_.path.encode(container, "");
  if (co_await job_.send(derive_head(request_.head(), "HEAD", target)) != 404) co_return 0;
  const int status = co_await job_.send(derive_head(request_.head(), "PUT", target));
  co_return status / 100 == 2 ? 0 : status;
}

task<int> Extraction::put(std::string container, std::string object) {
  http::RequestHead head = derive_head(request_.head(), "PUT", request_.path.encode(container, object));
  head.content_length = tar_.file().size;
  head.headers.push_back({"content-length", std::to_string(tar_.file().size)});
  for (const http::Header& header : request_.head().headers) {
    if (header.name == "x-delete-at" || header.name == "x-delete-after" || header.name.starts_with("x-object-meta-")) {
      head.headers.push_back(header);
    }
  }
  if (!add_attributes(head, tar_.file())) co_return 400;
  co_return co_await job_.send(std::move(head), [this] { return read_file(); });
}

task<Result<void>> Extraction::store_file() {
  const Path& base = request_.path;
  const std::string_view name = without_leading_dots(tar_.file().name);
  std::string container = base.container, object(name);
  if (container.empty()) {
    const auto slash = name.find('/');
    if (slash == std::string_view::npos) co_return Result<void>();  // as in Swift, a file outside any folder is skipped
    container = name.substr(0, slash);
    object = name.substr(slash + 1);
  }
  const bool is_valid = !object.empty() && !climbs_up(name);
  if (const auto end = base.object.find_last_not_of('/'); end != std::string::npos) {
    object.insert(0, base.object.substr(0, end + 1) + "/");
  }
  const std::string shown = container + "/" + object;
  if (!is_valid) {
    job_.report.add_failure(shown, 400);
    co_return Result<void>();
  }
  CO_TRY(const int creation, co_await ensure_container(container));
  const int status = co_await put(container, std::move(object));
  if (failure_) co_return *failure_;
  if (status / 100 == 2) {
    ++job_.report.counts[0].second;
    co_return Result<void>();
  }
  if (creation != 0) job_.report.add_failure(container, creation);
  job_.report.add_failure(shown, status);
  if (status == 401) co_return Error(Errc::denied, "The token is no longer valid.");
  co_return Result<void>();
}

task<Result<void>> Extraction::run(std::optional<Compression> compression) {
  if (compression) {
    CO_CHECK(co_await request_.exchange.reserve_memory(http::BodyMemoryUse::text, Decompressor::kMemoryBytes));
    decompressor_.emplace(*compression);
  }
  for (;;) {
    CO_TRY(const bool more, co_await fill());
    if (!more) break;
    const auto found = tar_.next_file(input_);
    if (!found) co_return bad_archive(found.error());
    if (!*found) continue;
    CO_CHECK(co_await store_file());
    if (job_.report.failures.size() >= kFailuresMax) co_return Error(Errc::invalid, "Max extraction failures exceeded");
    CO_CHECK(co_await job_.keep_alive());
  }
  if (!tar_.complete() || (decompressor_ && !decompressor_->complete())) co_return truncated_archive();
  if (!job_.report.failures.empty()) co_return Result<void>();
  if (job_.report.counts[0].second == 0) co_return bad_archive({Errc::invalid, "No Valid Files"});
  job_.report.status = 201;
  co_return Result<void>();
}

}  // namespace

task<void> serve_extraction(const Request& request) {
  std::string format = to_lower(*request.query.find("extract-archive"));
  if (format.starts_with('.')) format.erase(0, 1);
  std::optional<Compression> compression;
  if (format == "tar.gz") compression = Compression::gzip;
  if (format == "tar.bz2") compression = Compression::bzip2;
  if (!compression && format != "tar") {
    Responder responder = request.responder("ExtractArchive");
    co_return co_await responder.refuse(400, "Unsupported archive format: extract-archive must be tar, tar.gz or tar.bz2.");
  }
  BulkJob job(request, "ExtractArchive");
  job.report.root = "extract";
  job.report.counts = {{"Number Files Created", 0}};
  if (!co_await job.start()) co_return;
  Extraction extraction(request, job);
  co_await job.finish(co_await extraction.run(compression));
}

}  // namespace gabion::gateway::swift::front
