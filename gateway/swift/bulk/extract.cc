#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/async.h"
#include "common/text.h"
#include "gateway/http/grammar.h"
#include "gateway/swift/bulk/bulk.h"
#include "gateway/swift/bulk/decompressor.h"
#include "gateway/swift/bulk/job.h"
#include "gateway/swift/bulk/tar_reader.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kContainerNameMax = 256;
// Small files are collected and stored at once, so that they share the syncs and round trips of their commits.
constexpr std::size_t kBatchFilesMax = 64, kBatchBytesMax = 2 * MiB, kBatchedFileMax = 256 * KiB;

Error bad_archive(const Error& cause) { return cause.within("Invalid Tar File"); }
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

struct ExtractedFile {
  std::string container, shown;
  int creation = 0;  // see ensure_container()
  http::RequestHead head;
  std::string content;  // if it is batched
};

task<Result<ByteView>> as_piece(ByteView bytes) { co_return bytes; }

Subrequest::Source content_of(const ExtractedFile& file) {
  return [rest = as_bytes(file.content)]() mutable { return as_piece(std::exchange(rest, ByteView())); };
}

// The order of such entries matters. On a disk, so it does if they differ only in case, or one is the other's folder.
bool are_related(const ExtractedFile& a, const ExtractedFile& b) {
  const std::string first = to_lower(a.shown) + "/", second = to_lower(b.shown) + "/";
  return first.starts_with(second) || second.starts_with(first);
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
  http::RequestHead put_head(const std::string& container, const std::string& object) const;
  task<Result<void>> add_to_batch(ExtractedFile file);
  task<Result<void>> store_batch();
  Result<void> count(const ExtractedFile& file, int status);
  task<Result<void>> read_archive();

  const Request& request_;
  BulkJob& job_;
  std::optional<Decompressor> decompressor_;
  TarReader tar_;
  ByteView received_, input_;     // before and after decompression
  std::optional<Error> failure_;  // of the archive, while a file was being read
  std::set<std::string> containers_;
  std::vector<ExtractedFile> batch_;
  std::size_t batch_bytes_ = 0;
  std::size_t batch_files_max_ = 1;  // until the first file has passed; 0 once a rate limit or a quota has refused one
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

http::RequestHead Extraction::put_head(const std::string& container, const std::string& object) const {
  http::RequestHead head = derive_head(request_.head(), "PUT", request_.path.encode(container, object));
  head.content_length = tar_.file().size;
  head.headers.push_back({"content-length", std::to_string(tar_.file().size)});
  for (const http::Header& header : request_.head().headers) {
    if (header.name == "x-delete-at" || header.name == "x-delete-after" || header.name.starts_with("x-object-meta-")) {
      head.headers.push_back(header);
    }
  }
  return head;
}

Result<void> Extraction::count(const ExtractedFile& file, int status) {
  if (status / 100 == 2) {
    ++job_.report.counts[0].second;
    return {};
  }
  if (file.creation != 0) job_.report.add_failure(file.container, file.creation);
  job_.report.add_failure(file.shown, status);
  if (status == 401) return Error(Errc::denied, "The token is no longer valid.");
  return {};
}

task<Result<void>> Extraction::store_batch() {
  if (batch_.empty()) co_return Result<void>();
  const std::vector<ExtractedFile> files = std::exchange(batch_, {});
  batch_bytes_ = 0;
  std::vector<task<int>> puts;
  puts.reserve(files.size());
  for (const ExtractedFile& file : files) puts.push_back(job_.try_once(file.head, content_of(file)));
  std::vector<int> statuses = co_await gather(std::move(puts));
  if (batch_files_max_ != 0) batch_files_max_ = kBatchFilesMax;
  Result<void> outcome;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (statuses[i] == BulkJob::kRateLimited) {
      batch_files_max_ = 0;
      CO_CHECK(co_await job_.keep_alive());
      statuses[i] = co_await job_.send(files[i].head, content_of(files[i]));
    }
    if (auto counted = count(files[i], statuses[i]); !counted) outcome = std::move(counted);
  }
  co_return outcome;
}

task<Result<void>> Extraction::add_to_batch(ExtractedFile file) {
  std::size_t bytes = tar_.file().size + file.shown.size() + file.head.target.size();
  for (const http::Header& header : file.head.headers) bytes += sizeof header + header.name.size() + header.value.size();
  const auto is_related = [&file](const ExtractedFile& other) { return are_related(file, other); };
  if (batch_bytes_ + bytes > kBatchBytesMax || std::ranges::any_of(batch_, is_related)) CO_CHECK(co_await store_batch());
  file.content.reserve(tar_.file().size);
  while (tar_.content_left() != 0) {
    CO_TRY(const ByteView piece, co_await read_file());
    file.content += as_text(piece);
  }
  batch_bytes_ += bytes;
  batch_.push_back(std::move(file));
  if (batch_.size() >= batch_files_max_) CO_CHECK(co_await store_batch());
  co_return Result<void>();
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
  ExtractedFile file;
  file.shown = container + "/" + object;
  if (!is_valid) co_return count(file, 400);
  file.container = container;
  CO_TRY(file.creation, co_await ensure_container(container));
  file.head = put_head(container, object);
  if (!add_attributes(file.head, tar_.file())) co_return count(file, 400);
  if (batch_files_max_ != 0 && tar_.file().size <= kBatchedFileMax) co_return co_await add_to_batch(std::move(file));
  CO_CHECK(co_await store_batch());
  const int status = co_await job_.send(file.head, [this] { return read_file(); });
  if (failure_) co_return *failure_;
  co_return count(file, status);
}

task<Result<void>> Extraction::read_archive() {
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
  co_return Result<void>();
}

task<Result<void>> Extraction::run(std::optional<Compression> compression) {
  const std::size_t needed = compression ? Decompressor::kMemoryBytes : 0;
  auto reserved = co_await request_.exchange.reserve_memory(http::BodyMemoryUse::text, needed + kBatchBytesMax);
  if (!reserved && reserved.error().code == Errc::too_large) {  // the budget has no room for batches
    batch_files_max_ = 0;
    reserved = co_await request_.exchange.reserve_memory(http::BodyMemoryUse::text, needed);
  }
  CO_CHECK(reserved);
  if (compression) decompressor_.emplace(*compression);
  const Result<void> read = co_await read_archive();
  CO_CHECK(co_await store_batch());  // also the files before a damaged part
  CO_CHECK(read);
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
