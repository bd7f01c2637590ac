#include "gateway/previews/previews.h"

#include <fmt/format.h>

#include <atomic>
#include <boost/asio/thread_pool.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/objects/inner_call.h"
#include "gateway/previews/sandbox.h"
#include "gateway/previews/scratch.h"
#include "gateway/previews/slots.h"

namespace gabion::gateway::previews {
namespace {

using objects::ByteRange;
using objects::Failure;
using objects::Outcome;

constexpr std::size_t kDocumentsAtOnce = 1;
constexpr std::uint64_t kInputBytesMax = 100 * MiB;
constexpr std::uint64_t kVideoEndBytes = 16 * MiB;

// A video's first frame and its index are at its ends. The decoder sees zeros in between.
std::vector<ByteRange> ranges_to_decode(Kind kind, std::uint64_t size) {
  if (kind != Kind::video || size <= 2 * kVideoEndBytes) return {{0, size}};
  return {{0, kVideoEndBytes}, {size - kVideoEndBytes, kVideoEndBytes}};
}

bool is_fault_of_file(const Error& error) { return error.code == Errc::corrupt || error.code == Errc::too_large; }

Failure no_preview(std::string_view reason) { return {kNoPreview, fmt::format("The file has no preview: {}.", reason)}; }

template <class T>
Outcome<T> for_client(Result<T> result) {
  if (result) return *std::move(result);
  if (is_fault_of_file(result.error())) return no_preview(result.error().message);
  if (result.error().code != Errc::cancelled)
    LOG(warn, "previews", "no preview was made", field("cause", result.error().message));
  if (result.error().code == Errc::denied) return Failure(kPreviewsUnavailable);
  return Failure(s3::kServiceUnavailable, "The preview could not be made now. Please try again.");
}

Result<Preview> with_etag(const Result<std::string>& bytes) {
  if (!bytes) return bytes.error();
  return Preview{Bytes::copy_of(*bytes), fmt::format("\"{}\"", hex_encode(as_bytes(md5(as_bytes(*bytes)))))};
}

}  // namespace

struct Previews::Job {
  // A move keeps it. Equal files do not share it, as the latency would reveal what other users have.
  std::string key() const {
    const metadata::Version& version = file.version();
    return fmt::format("{} {} {} {} {} {} {}{}", static_cast<std::uint64_t>(file.bucket), version.entry().content(),
                       version.size(), type.extension, wanted.side, wanted.page, version.entry().node(), version.etag());
  }

  const objects::Call& call;
  const objects::OpenObject& file;
  FileType type;
  Rendition wanted;
  Bytes converted;  // if not empty, it is decoded in place of the file
};

struct Previews::Parts {
  Parts(const objects::Layer& of, const Options& options)
      : layer(of),
        enabled(options.enabled),
        sandbox(of.clock(), options.private_paths),
        cache(options.cache_bytes),
        thumbnails(of.clock(), options.thumbnails_at_once),
        threads(options.thumbnails_at_once + kDocumentsAtOnce) {}

  Outcome<> check_available(Kind kind) const;
  task<Outcome<Descriptor>> read_input(const Job& job) const;
  task<Slots::Lease> wait_for_slot(const Job& job);
  void record(const Job& job, const Result<Preview>& result);
  task<Outcome<Preview>> make(const Job& job);
  task<Outcome<Preview>> find_or_make(const Job& job);

  const objects::Layer& layer;
  const bool enabled;
  Sandbox sandbox;
  Cache cache;
  Slots thumbnails, documents{layer.clock(), kDocumentsAtOnce};
  Counter made, failed, cached;
  Gauge waiting;
  mutable std::atomic<unsigned> logged_missing{0};  // a bit for each Kind
  std::mutex mutex;
  std::map<Kind, std::string> failed_starts;  // why the last decoder of a kind could not be started
  asio::thread_pool threads;
};

Outcome<> Previews::Parts::check_available(Kind kind) const {
  if (!enabled) return Failure(kPreviewsUnavailable, "Previews are turned off by the setting disk.previews.");
  if (const auto usable = sandbox.check(); !usable) {
    if (usable.error().code == Errc::cancelled) return Failure(s3::kServiceUnavailable, "The server is stopping.");
    return Failure(kPreviewsUnavailable, "This server cannot confine decoders, so it runs none. See: gabion admin doctor");
  }
  const auto installed = check_installed(kind);
  if (installed) return {};
  // The path and the package are for the operator.
  const unsigned bit = 1U << static_cast<unsigned>(kind);
  if ((logged_missing.fetch_or(bit) & bit) == 0) {
    LOG(info, "previews", "a type of file has no previews", field("cause", installed.error().message));
  }
  return Failure(kPreviewsUnavailable);
}

task<Outcome<Descriptor>> Previews::Parts::read_input(const Job& job) const {
  CO_TRY(Descriptor input, for_client(Descriptor::in_memory()));
  const auto write = [&](std::uint64_t offset, const Bytes& bytes) -> Outcome<> {
    const auto written = input.write_at(offset, bytes.text());
    return written ? Outcome<>() : objects::failure(job.call, written.error());
  };
  if (!job.converted.empty()) {
    CO_CHECK(write(0, job.converted));
    co_return input;
  }
  for (const ByteRange range : ranges_to_decode(job.type.kind, job.file.version().size())) {
    CO_TRY(const auto reader, co_await layer.objects.read(job.call, job.file, range));
    for (std::uint64_t offset = range.offset;;) {
      CO_TRY(const Bytes piece, co_await reader->next());
      if (piece.empty()) break;
      CO_CHECK(write(offset, piece));
      offset += piece.size();
    }
  }
  co_return input;
}

task<Slots::Lease> Previews::Parts::wait_for_slot(const Job& job) {
  const objects::Standby standby(job.call);
  waiting.add(1);
  Slots::Lease slot = co_await (job.type.kind == Kind::office ? documents : thumbnails).acquire(job.call.context.tenant);
  waiting.add(-1);
  co_return slot;
}

void Previews::Parts::record(const Job& job, const Result<Preview>& result) {
  (result ? made : failed).add();
  if (result || is_fault_of_file(result.error())) cache.put(job.key(), result, layer.clock().now());
  const std::lock_guard lock(mutex);
  if (result) failed_starts.erase(job.type.kind);
  if (!result && result.error().code == Errc::denied) failed_starts[job.type.kind] = result.error().message;
}

task<Outcome<Preview>> Previews::Parts::make(const Job& job) {
  CO_CHECK(check_available(job.type.kind));
  CO_TRY(const Descriptor input, co_await read_input(job));
  const objects::Standby standby(job.call);
  const auto run = [&] { return with_etag(decode(sandbox, job.type, job.wanted, input)); };
  const Result<Preview> result = co_await offload(threads.get_executor(), run);
  record(job, result);
  co_return for_client(result);
}

task<Outcome<Preview>> Previews::Parts::find_or_make(const Job& job) {
  auto found = cache.find(job.key(), layer.clock().now());
  if (!found) {
    const Slots::Lease slot = co_await wait_for_slot(job);
    if (!slot) co_return Failure(s3::kSlowDown, "Too many previews are being made. Please try again.");
    found = cache.find(job.key(), layer.clock().now());
    if (!found) co_return co_await make(job);
  }
  // A preview is readable only while its file is: the file's encryption key may have been disabled or destroyed.
  const ByteRange first_byte(0, 1);
  CO_TRY(const auto reader, co_await layer.objects.read(job.call, job.file, first_byte));
  CO_CHECK(co_await reader->next());
  cached.add();
  co_return for_client(*std::move(found));
}

Previews::Previews(const objects::Layer& layer, const Options& options, MetricsRegistry& registry)
    : parts_(std::make_unique<Parts>(layer, options)) {
  constexpr const char* kHelp = "Thumbnails and PDF versions that a decoder made or failed to make, or that the cache answered.";
  registry.add("gabion_previews_total", kHelp, R"(result="made")", parts_->made);
  registry.add("gabion_previews_total", kHelp, R"(result="failed")", parts_->failed);
  registry.add("gabion_previews_total", kHelp, R"(result="cached")", parts_->cached);
  registry.add("gabion_previews_waiting", "Requests that wait for a decoder.", "", parts_->waiting);
  Scratch::remove_abandoned();
  if (const auto cause = problem()) LOG(warn, "previews", "this node makes no thumbnails", field("cause", *cause));
}

Previews::~Previews() = default;

std::optional<std::string> Previews::problem() const {
  const std::lock_guard lock(parts_->mutex);
  if (!parts_->failed_starts.empty()) return parts_->failed_starts.begin()->second;
  Result<void> usable = parts_->sandbox.check();
  if (usable) usable = check_installed(Kind::picture);
  return usable || !parts_->enabled ? std::nullopt : std::optional(usable.error().message);
}

bool Previews::takes(std::string_view name, std::uint64_t size) const {
  const std::optional<FileType> type = type_of(name);
  return type && size != 0 && (size <= kInputBytesMax || type->kind == Kind::video) && parts_->check_available(type->kind);
}

task<Outcome<Preview>> Previews::get(const objects::Call& call, const objects::OpenObject& file, std::string name,
                                     Rendition wanted) {
  const std::optional<FileType> type = type_of(name);
  const std::uint64_t size = file.version().size();
  if (!type || (wanted.side == 0 && type->kind != Kind::office)) co_return no_preview("its type is not supported");
  if (size == 0) co_return no_preview("it is empty");
  if (size > kInputBytesMax && type->kind != Kind::video)
    co_return no_preview("it is larger than " + format_size(kInputBytesMax));
  if (wanted.page > 1 && type->kind != Kind::pdf && type->kind != Kind::office) co_return no_preview("it has no pages");
  Job job{call, file, *type, wanted, {}};
  if (type->kind == Kind::office && wanted.side != 0) {
    const Job conversion{call, file, *type, Rendition(), {}};
    CO_TRY(const Preview pdf, co_await parts_->find_or_make(conversion));
    job.type.kind = Kind::pdf;
    job.converted = pdf.bytes;
  }
  co_return co_await parts_->find_or_make(job);
}

void Previews::clear_cache() { parts_->cache.clear(); }

void Previews::stop() { parts_->sandbox.stop(); }

}  // namespace gabion::gateway::previews
