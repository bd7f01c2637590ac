// Chunked uploads. The last request reads the chunks and stores them as a PUT of the whole file, so that it has the same rules,
// ETag and digest.
#include <algorithm>
#include <utility>

#include "common/encoding.h"
#include "gateway/nextcloud/chunks.h"
#include "gateway/nextcloud/files.h"
#include "gateway/nextcloud/multistatus.h"
#include "gateway/nextcloud/staging.h"
#include "gateway/objects/inner_call.h"

namespace gabion::gateway::nextcloud {
namespace {

// Version 3.16 of the desktop app escapes the destination only in the MOVE, which decides it.
Outcome<std::string> parse_early_destination(std::string_view url) {
  if (auto path = parse_file_url(url)) return path;
  const std::size_t start = std::min(url.size(), url.find("/remote.php/"));
  return parse_file_url(std::string(url.substr(0, start)) + percent_encode(url.substr(start), Slash::keep));
}

// Absent without the header.
task<Outcome<std::optional<Place>>> upload_destination(const Service& service, const Request& request) {
  const std::string* const url = request.head.find("destination");
  if (url == nullptr) co_return std::optional<Place>();
  CO_TRY(std::string path, parse_early_destination(*url));
  CO_TRY(Place place, co_await service.trees.resolve(request, std::move(path), true));
  if (!place.disk) co_return Failure(kNoHome);
  co_return std::optional(std::move(place));
}

// Finds the request's upload, and opens the request in its disk.
task<Outcome<StagedUpload>> open_staged(const Service& service, Request& request) {
  CO_TRY(const auto destination, co_await upload_destination(service, request));
  CO_TRY(auto staged, co_await find_staged(service, request, destination));
  if (!staged || (destination && !staged->suits(*destination))) co_return Failure(kNoChunkedUpload);
  const Place place = place_in(staged->disk, staged->upload.key());
  CO_CHECK(co_await service.trees.open(request, place));
  co_return *std::move(staged);
}

task<Outcome<>> store_chunk(const Service& service, Request& request, objects::Body& body, int status) {
  CO_TRY(const ChunkName name, parse_chunk_name(request.arguments[2]));
  CO_TRY(const StagedUpload staged, co_await open_staged(service, request));
  objects::PartOptions options;
  options.number = name.part;
  if (name.part == 0) {
    CO_TRY(const auto chunks, co_await read_chunks(service, request, staged));
    CO_TRY(options.number, part_at(chunks, name.offset));
  }
  CO_CHECK(co_await service.layer.uploads.put_part(request, staged.upload, body, options));
  co_return co_await request.respond_empty(status);
}

// The bytes of all chunks, read in a call of its own, as they may be in another disk than the file.
class ChunkReader {
 public:
  ChunkReader(const Service& service, const Request& request, const StagedUpload& staged)
      : service_(service),
        staged_(staged),
        ref_(staged.ref()),
        call_(service.layer, request, objects::Step("ListParts", "GET", staged.disk->name, ref_.key)) {}

  // Returns their length.
  task<Outcome<std::uint64_t>> open(std::optional<std::uint64_t> stated) {
    const objects::BucketRef disk("", staged_.disk->name);
    CO_CHECK(co_await service_.layer.disks.open(call_, disk));
    standby_.emplace(call_);  // the steps of the write need admission slots
    CO_TRY(chunks_, co_await read_chunks(service_, call_, staged_));
    co_return joined_length(chunks_, stated);
  }

  task<Outcome<ByteView>> next() {
    while (reader_ || opened_ < chunks_.size()) {
      if (!reader_) {
        CO_TRY(reader_, co_await service_.layer.uploads.read_part(call_, ref_, chunks_[opened_++].number()));
      }
      CO_TRY(piece_, co_await reader_->next());
      if (!piece_.empty()) co_return piece_.view();
      reader_.reset();
    }
    co_return ByteView();
  }

 private:
  const Service& service_;
  const StagedUpload& staged_;
  const objects::UploadRef ref_;
  objects::InnerCall call_;
  std::optional<objects::Standby> standby_;
  std::vector<metadata::Part> chunks_;
  std::size_t opened_ = 0;
  std::unique_ptr<objects::Reader> reader_;
  Bytes piece_;
};

// All conditions of the MOVE are about its destination, whose URL the desktop app puts into the If header.
Outcome<> read_join_conditions(Request& request, const std::string& path) {
  TRY(request.if_lists, webdav::parse_if(request.head.get("if")));
  for (webdav::IfList& list : request.if_lists) {
    if (const auto named = parse_file_url(list.url); named && *named == path) list.url = {};
  }
  TRY(const bool overwrites, webdav::parse_overwrite(request.head.get("overwrite")));
  request.must_be_new = request.must_be_new || !overwrites;
  return {};
}

// Returns whether a file was replaced.
task<Outcome<bool>> join_chunks(const Service& service, Request& request, const StagedUpload& staged,
                                std::optional<std::uint64_t> stated) {
  // The chunks count toward quotas already. The check keeps repeated MOVEs from growing beyond one.
  request.relocates = true;
  CO_CHECK(co_await service.layer.trees.check_room(request, 0, 1));
  request.is_counted = request.bucket.record.id() == staged.disk->record.id();
  ChunkReader reader(service, request, staged);
  CO_TRY(const std::uint64_t length, co_await reader.open(stated));
  const objects::ByteSource source = [&reader] { return reader.next(); };
  co_return co_await webdav::write_file(service.webdav, request, source, length);
}

}  // namespace

// Android repeats this request when it resumes. Its id depends only on a file's name, time and size, so the chunks that were
// sent for another destination may be those of another file.
task<Outcome<>> begin_chunked_upload(const Service& service, Request& request) {
  CO_TRY(const auto total, parse_total_length(request.head.find("oc-total-length")));
  CO_TRY(const auto destination, co_await upload_destination(service, request));
  CO_TRY(const auto earlier, co_await find_staged(service, request, destination));
  const bool resumes = earlier && (!destination || earlier->suits(*destination));
  if (earlier && !resumes) CO_CHECK(co_await discard_staged(service, request, *earlier));
  if (!resumes) CO_CHECK(co_await begin_staged(service, request, destination, total.value_or(0)));
  co_return co_await request.respond_empty(201);
}

task<Outcome<>> list_chunks(const Service& service, Request& request) {
  CO_TRY(const webdav::Depth depth, webdav::parse_depth(request.head.get("depth")));
  CO_TRY(const webdav::PropertyQuery query, co_await read_property_query(request));
  CO_TRY(const StagedUpload staged, co_await open_staged(service, request));
  const std::string base = webdav::requested_href(request.head);
  Multistatus response(request, query);
  const Properties folder{{"d:resourcetype", "<d:collection/>"}};
  CO_CHECK(co_await response.add(webdav::href_below(base, "", true), folder));
  if (depth != webdav::Depth::zero) {
    CO_TRY(const auto chunks, co_await read_chunks(service, request, staged));
    for (const metadata::Part& chunk : chunks) {
      const Properties file{{"d:resourcetype", ""}, {"d:getcontentlength", std::to_string(chunk.size())}};
      CO_CHECK(co_await response.add(webdav::href_below(base, chunk_name(chunk), false), file));
    }
  }
  co_return co_await response.finish();
}

task<Outcome<>> put_chunk(const Service& service, Request& request) {
  objects::PlainBodyOptions options;
  if (!request.head.chunked) options.length = request.head.content_length.value_or(0);
  options.lanes = service.layer.md5_lanes();
  const auto body = objects::plain_body([&request] { return request.read_piece(); }, options);
  co_return co_await store_chunk(service, request, *body, 201);
}

task<Outcome<>> delete_chunk(const Service& service, Request& request) {
  const auto body = objects::text_body({});
  co_return co_await store_chunk(service, request, *body, 204);
}

task<Outcome<>> abort_chunked_upload(const Service& service, Request& request) {
  CO_TRY(const StagedUpload staged, co_await open_staged(service, request));
  const objects::UploadRef ref = staged.ref();
  CO_CHECK(co_await service.layer.uploads.abort(request, ref));
  co_return co_await request.respond_empty(204);
}

task<Outcome<>> finish_chunked_upload(const Service& service, Request& request) {
  // Before a location is set, so that the claim covers every destination.
  request.destination = "upload " + request.arguments[1];
  CO_TRY(webdav::Running::Claim claim, service.webdav.running.claim(request));
  CO_TRY(const auto total, parse_total_length(request.head.find("oc-total-length")));
  CO_TRY(const std::string path, parse_file_url(request.head.get("destination")));
  CO_TRY(const std::optional<Place> destination, co_await open_for_upload(service, request, path));
  CO_CHECK(read_join_conditions(request, path));
  CO_TRY(const auto staged, co_await find_staged(service, request, destination));
  // Without a total, an upload that has just begun for another destination would pass for a complete one.
  if (!staged || (!total && !staged->suits(*destination))) co_return Failure(kNoChunkedUpload);
  const Outcome<bool> replaced = co_await join_chunks(service, request, *staged, total);
  // The desktop app would resume with damaged chunks forever. If this fails, the disk's lifecycle rule removes them.
  if (replaced || replaced.error().code == &s3::kBadDigest) co_await discard_staged(service, request, *staged);
  CO_CHECK(replaced);
  claim.reset();
  co_return co_await request.respond_empty(*replaced ? 204 : 201);
}

}  // namespace gabion::gateway::nextcloud
