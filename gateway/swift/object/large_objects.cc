#include "gateway/swift/object/large_objects.h"

#include <fmt/format.h>

#include <map>

#include "gateway/objects/page_memory.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/object/writing.h"

namespace gabion::gateway::swift {
namespace {

// Manifests can nest, so their sizes could overflow.
constexpr std::uint64_t kLargeObjectBytesMax = std::uint64_t{1} << 62;

// Describes the whole object at `path`.
task<Outcome<objects::Segment>> find_segment(const Service& service, const Request& request, const ObjectPath& path) {
  objects::Source source;
  source.bucket = objects::BucketRef(request.tenant, path.container);
  source.object.key = path.object;
  source.options.with_content = false;
  source.options.hide_expired = true;
  CO_TRY(const objects::OpenObject object, co_await service.layer.objects.open(request, source));
  objects::Segment segment;
  segment.bucket = path.container;
  segment.key = path.object;
  segment.etag = objects::content_etag(object);
  segment.size = object.version().size();
  segment.content_type = shown_content_type(object.version().content_type());
  append_listing_time(segment.last_modified, whole_second(object_modified(object.version())));
  segment.large = object.joined;
  co_return segment;
}

// Applies the entry's range. Returns what is wrong with the entry, or nothing.
std::string_view fit_segment(const ManifestEntry& entry, bool is_last, objects::Segment& segment) {
  if (entry.size && *entry.size != segment.size) return "Size Mismatch";
  if (entry.etag && *entry.etag != segment.etag) return "Etag Mismatch";
  if (segment.size == 0 && !is_last) return "Too small; each segment must be at least 1 byte.";
  if (!entry.range) return {};
  const auto range = entry.range->within(segment.size);
  if (!range) return "Unsatisfiable Range";
  if (range->length < segment.size) segment.range = range;
  return {};
}

// What the client can correct goes into the request's report.
task<Outcome<std::vector<objects::Segment>>> check_segments(const Service& service, Request& request,
                                                            std::vector<ManifestEntry> entries) {
  std::map<ObjectPath, Outcome<objects::Segment>> found;
  std::vector<objects::Segment> segments;
  for (ManifestEntry& entry : entries) {
    objects::Segment& segment = segments.emplace_back();
    segment.data = std::move(entry.data);
    if (!entry.path) continue;
    if (!found.contains(*entry.path)) {
      auto lookup = co_await find_segment(service, request, *entry.path);
      found.emplace(*entry.path, std::move(lookup));
    }
    if (!co_await request.keep_alive()) co_return Failure(s3::kIncompleteBody);
    const Outcome<objects::Segment>& whole = found.at(*entry.path);
    if (!whole && whole.error().code->status >= 500) co_return whole.error();
    if (!whole) {
      request.report.add_failure(entry.written_path, rejection_of(whole.error(), request.has_token).status);
      continue;
    }
    segment = *whole;
    const std::string_view problem = fit_segment(entry, &entry == &entries.back(), segment);
    if (!problem.empty()) request.report.add_failure(entry.written_path, 400, std::string(problem));
  }
  if (request.report.failures.empty()) co_return segments;
  // The report is counted when it is sent, but cannot be refused then.
  http::ResponseHold hold(request.exchange.response_account());
  const Outcome<> counted = objects::count_for_response(hold, request.report.memory());
  if (counted) co_return Failure(kInvalidSegments);
  request.report.failures.clear();
  co_return counted.error();
}

}  // namespace

bool is_multipart(const metadata::Version& version) { return !version.has_link() && version.etag_parts() > 0; }

task<Outcome<>> store_manifest(const Service& service, Request& request, std::string_view manifest,
                               objects::WriteOptions& options) {
  CO_TRY(auto entries, parse_manifest(manifest, ObjectPath(request.target.container, request.target.object)));
  request.report.root = "upload";
  if (is_true(request.target.get("heartbeat"))) CO_CHECK(co_await request.begin_report(202, true));
  CO_TRY(const auto segments, co_await check_segments(service, request, std::move(entries)));
  metadata::ObjectLink link;
  link.set_kind(metadata::LINK_STATIC);
  link.set_etag(objects::etag_of_segments(segments));
  for (const objects::Segment& segment : segments) {
    link.set_size(link.size() + segment.length());
    if (link.size() > kLargeObjectBytesMax) co_return Failure(kTooLarge, "The segments add up to more than 4 EiB");
  }
  const std::string_view expected = bare_etag(request.head.get("etag"));
  if (!expected.empty() && expected != link.etag()) co_return Failure(kEtagMismatch);
  std::string list = objects::format_segments(segments);
  if (list.size() > objects::kSegmentListBytesMax) {
    co_return Failure(kTooLarge, fmt::format("The stored manifest would exceed {} bytes", objects::kSegmentListBytesMax));
  }
  *options.attributes.mutable_link() = std::move(link);
  const auto body = objects::text_body(std::move(list));
  CO_TRY(const objects::Stored stored, co_await store_object(service, request, *body, options));
  co_return co_await respond_created(request, stored.version);
}

task<Outcome<std::vector<objects::Segment>>> read_segments(const Service& service, const objects::Call& call,
                                                           const objects::OpenObject& object) {
  if (!is_link(object.version(), metadata::LINK_STATIC)) co_return std::vector<objects::Segment>();
  CO_TRY(const auto reader, co_await service.layer.objects.read(call, object, objects::ByteRange(0, object.version().size())));
  CO_TRY(const std::string list, co_await read_to_end(*reader));
  co_return objects::parse_segments(list);
}

task<Outcome<std::string>> read_to_end(objects::Reader& reader) {
  std::string out;
  while (true) {
    CO_TRY(const Bytes piece, co_await reader.next());
    if (piece.empty()) co_return out;
    out.append(piece.text());
  }
}

}  // namespace gabion::gateway::swift
