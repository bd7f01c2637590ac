// Uploading a file with requests of its own. Each request states the SHA-256 that its bytes must have, and the server checks it,
// so a file that changes meanwhile is never committed.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>

#include "client/sync/remote/responses.h"
#include "client/sync/remote/work.h"
#include "client/sync/source.h"
#include "common/digest_parts.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

// For requests that the server may work on in silence, in proportion to the size of the file.
constexpr Duration kLongSilence = std::chrono::minutes(10);

void add_attributes(const Job& job, Request& request) {
  request.headers["x-gabion-node"] = id_text(job.node);
  request.headers["x-gabion-mtime"] = std::to_string(job.file.stamp.attributes.mtime_ns);
  request.headers["x-gabion-mode"] = fmt::format("{:o}", mode_of(job));
  if (job.kms_key.empty()) return;
  request.headers["x-amz-server-side-encryption"] = "aws:kms";
  request.headers["x-amz-server-side-encryption-aws-kms-key-id"] = job.kms_key;
}

void add_conditions(const Job& job, Request& request) {
  request.headers["x-gabion-if-parent"] = id_text(job.parent);
  if (job.revision.empty()) request.headers["if-none-match"] = "*";
  if (!job.revision.empty()) request.headers["x-gabion-if-revision"] = job.revision;
}

// False if the server does not have the content.
Outcome<bool> upload_by_reference(const Work& work) {
  json::object body = describe_write(work.job);
  body["size"] = work.job.file.stamp.size;
  body["digest"] = digest_text(work.job.digest);
  Request request("POST", api_path(work.context.disk, "instant"), Access::write);
  request.body = Body(json::serialize(body));
  if (work.job.file.stamp.size > kDigestPartBytes) request.stall_timeout = kLongSilence;
  const auto answer = work.caller.send_for_json(request);
  if (!answer && answer.error().reason != "UnknownContent") return answer.error();
  return answer.has_value();
}

// For a file of which only the attributes have changed, and whose digest the server does not know.
Outcome<> copy_onto_itself(const Work& work) {
  const Job& job = work.job;
  Request request("PUT", object_path(work.context.disk, job.path), Access::write);
  request.headers["x-amz-copy-source"] = request.path + "?versionId=" + percent_encode(job.revision, Slash::encode);
  add_attributes(job, request);
  add_conditions(job, request);
  TRY_OK(work.caller.send_for_xml(request, "CopyObjectResult"));
  return {};
}

// The server reads the version to outline it, so it is asked for no more than twice the pieces of the new one.
std::optional<Outline> outline_of_base(const Work& work, const Outline& file) {
  if (work.job.revision.empty()) return std::nullopt;
  std::optional<Outline> base = work.context.state.outline(work.job.replaced_digest);
  if (base || !work.context.is_on_demand) return base;
  for (base.emplace(); base->pieces.size() < 2 * file.pieces.size();) {
    const std::vector<Outline::Piece> pieces = fetch_pieces(work, base->size);
    if (pieces.empty()) break;
    for (const Outline::Piece& piece : pieces) base->size += base->pieces.emplace_back(piece).length;
  }
  return base;
}

class FileUpload {
 public:
  FileUpload(const Work& work, FileReader& file, Outline outline)
      : work_(work), context_(work.context), caller_(work.caller), job_(work.job), file_(file), outline_(std::move(outline)) {
    const auto base = outline_of_base(work, outline_);
    if (base) matches_ = find_matches(*base, outline_);
  }

  Outcome<> run() {
    if (outline_.parts.size() == 1) return send_whole();
    if (context_.quota_holds.holds(job_.node)) return explain({403, "QuotaExceeded", {}}, Access::write);
    const TimePoint began = context_.upstream.clock.now();
    TRY_OK(resume_or_begin());
    Outcome<> sent = send_parts();
    if (sent) context_.state.forget(upload_);
    if (sent || sent.error().reason != "QuotaExceeded") return sent;
    abort_upload(context_, caller_, upload_);
    context_.quota_holds.add(job_.node, began);
    return sent;
  }

 private:
  std::uint64_t offset_of(std::size_t part) const { return std::min(outline_.size, part * digest_part_bytes(outline_.size)); }
  std::uint64_t length_of(std::size_t part) const { return offset_of(part + 1) - offset_of(part); }
  std::string checksum_of(std::size_t part) const { return base64_encode(as_bytes(outline_.parts[part])); }

  using Query = std::map<std::string, std::string>;

  Request delta_request(std::size_t part, Query query, Body body) const {
    Request request("PUT", api_path(context_.disk, "delta"), Access::write);
    request.query = std::move(query);
    request.query["size"] = std::to_string(length_of(part));
    request.query["digest"] = digest_text(outline_.parts[part]);
    const double scale = static_cast<double>(length_of(part)) / static_cast<double>(body.size());
    request.on_sent = [this, part, scale](std::uint64_t sent) {
      work_.done = offset_of(part) + static_cast<std::uint64_t>(static_cast<double>(sent) * scale);
    };
    request.body = std::move(body);
    return request;
  }

  // `query` gives a delta the same effect as the S3 request `plain`.
  Outcome<std::string> send_bytes(Request plain, std::size_t part, Query query) {
    plain.headers["x-amz-checksum-sha256"] = checksum_of(part);
    plain.body = Body(file_);
    plain.body.add_range(offset_of(part), length_of(part));
    Body literal(file_);
    add_literal(literal, offset_of(part), length_of(part));
    return send_resumably(work_, delta_request(part, std::move(query), std::move(literal)), &plain);
  }

  // Absent if the part must be sent whole: the base has none of it, or is not what its outline says or may not be read.
  Outcome<std::optional<std::string>> send_delta(std::size_t part, Query query) {
    auto body = delta_body(file_, matches_, offset_of(part), length_of(part));
    if (!body) return std::optional<std::string>();
    query.insert({{"base", id_text(job_.node)}, {"base_revision", job_.revision}});
    auto answer = send_resumably(work_, delta_request(part, std::move(query), *std::move(body)), nullptr);
    if (answer) return std::optional(*std::move(answer));
    const std::string& reason = answer.error().reason;
    if (reason != "BadDigest" && reason != "MalformedDelta" && reason != "AccessDenied") return answer.error();
    TRY_OK(file_.check_unchanged());
    matches_.clear();
    return std::optional<std::string>();
  }

  Outcome<> send_whole() {
    Query query{{"mtime_ns", std::to_string(job_.file.stamp.attributes.mtime_ns)}, {"mode", std::to_string(mode_of(job_))}};
    TRY(const auto patched, send_delta(0, query));
    if (patched) return {};
    Request request("PUT", object_path(context_.disk, job_.path), Access::write);
    add_attributes(job_, request);
    add_conditions(job_, request);
    query.insert({{"path", job_.path}, {"node", id_text(job_.node)}, {"parent", id_text(job_.parent)}});
    if (!job_.revision.empty()) query["if_revision"] = job_.revision;
    if (!job_.kms_key.empty()) query["kms_key"] = job_.kms_key;
    TRY_OK(send_bytes(std::move(request), 0, std::move(query)));
    return {};
  }

  Outcome<> resume_or_begin() {
    etags_.resize(outline_.parts.size());
    const std::string content =
        fmt::format("{} {} {}", digest_text(job_.digest), job_.file.stamp.attributes.mtime_ns, mode_of(job_));
    if (auto earlier = context_.state.upload(job_.node)) {
      upload_ = *std::move(earlier);
      if (upload_.content == content) {
        Outcome<> listed = find_stored_parts();
        if (listed || listed.error().reason != "NoSuchUpload") return listed;
      }
      abort_upload(context_, caller_, upload_);
      std::ranges::fill(etags_, std::string());
    }
    TRY(upload_, begin_upload(work_, job_.node, content));
    return {};
  }

  Outcome<> find_stored_parts() {
    TRY(const std::vector<StoredPart> parts, list_parts(work_, upload_));
    for (const StoredPart& part : parts) {
      if (part.number <= etags_.size() && part.digest == outline_.parts[part.number - 1]) etags_[part.number - 1] = part.etag;
    }
    return {};
  }

  Outcome<std::string> send_part(std::size_t part) {
    TRY_OK(file_.check_unchanged());
    const std::string number = std::to_string(part + 1);
    const Query query{{"upload", upload_.id}, {"path", upload_.path}, {"part", number}};
    TRY(const auto patched, send_delta(part, query));
    if (patched) return parse_etag(*patched);
    Request request = upload_request("PUT", context_, upload_);
    request.query["partNumber"] = number;
    TRY(const std::string etag, send_bytes(std::move(request), part, query));
    return parse_etag(etag);
  }

  Outcome<> send_parts() {
    std::string list = "<CompleteMultipartUpload>";
    for (std::size_t part = 0; part < etags_.size(); ++part) {
      if (etags_[part].empty()) {
        TRY(etags_[part], send_part(part));
      }
      work_.done = offset_of(part + 1);
      list += fmt::format(R"(<Part><PartNumber>{}</PartNumber><ETag>"{}"</ETag><ChecksumSHA256>{}</ChecksumSHA256></Part>)",
                          part + 1, etags_[part], checksum_of(part));
    }
    Request request = upload_request("POST", context_, upload_);
    add_conditions(job_, request);
    if (job_.path != upload_.path) request.headers["x-gabion-target"] = percent_encode(job_.path, Slash::keep);
    request.body = Body(list + "</CompleteMultipartUpload>");
    request.stall_timeout = kLongSilence;
    TRY_OK(caller_.send_for_xml(request, "CompleteMultipartUploadResult"));
    return {};
  }

  const Work& work_;
  JobContext& context_;
  Caller& caller_;
  const Job& job_;
  FileReader& file_;
  const Outline outline_;
  std::vector<Match> matches_;
  PendingUpload upload_;
  std::vector<std::string> etags_;  // empty for a part that the server does not have
};

}  // namespace

Outcome<JobOutput> upload_file(const Work& work) {
  TRY(const auto file, work.context.files.open(work.job.file));
  if (is_stand_in(work.job.digest)) {
    TRY_OK(copy_onto_itself(work));
    return JobOutput();
  }
  TRY(const bool is_copied, upload_by_reference(work));
  if (is_copied || (work.job.digest == work.job.replaced_digest && copy_onto_itself(work))) return JobOutput();
  std::optional<Outline> outline = work.context.state.outline(work.job.digest);
  if (!outline) {
    TRY(outline, outline_file(work, *file));
  }
  if (outline->digest() != work.job.digest || outline->size != work.job.file.stamp.size) return file_changed();
  TRY_OK(FileUpload(work, *file, *std::move(outline)).run());
  return JobOutput();
}

Request upload_request(std::string method, const JobContext& context, const PendingUpload& upload) {
  Request request(std::move(method), object_path(context.disk, upload.path), Access::write);
  request.query["uploadId"] = upload.id;
  return request;
}

Outcome<PendingUpload> begin_upload(const Work& work, std::string key, std::string content) {
  Request request("POST", object_path(work.context.disk, work.job.path), Access::write);
  request.query["uploads"] = "";
  request.headers["x-amz-checksum-algorithm"] = "SHA256";
  // A scratch upload for one part of a larger file needs only that part's room.
  const std::uint64_t size = work.job.file.stamp.size;
  if (key == work.job.node || size <= kDigestPartBytes) request.headers["x-gabion-size"] = std::to_string(size);
  add_attributes(work.job, request);
  TRY(const std::string answer, work.caller.send_for_xml(request, "InitiateMultipartUploadResult"));
  TRY(std::string id, parse_upload_id(answer));
  PendingUpload upload{std::move(key), work.job.path, std::move(id), std::move(content)};
  work.context.state.keep(upload);
  return upload;
}

Outcome<std::vector<StoredPart>> list_parts(const Work& work, const PendingUpload& upload) {
  Request request = upload_request("GET", work.context, upload);
  std::vector<StoredPart> parts;
  for (std::uint64_t marker = 0;;) {
    request.query["part-number-marker"] = std::to_string(marker);
    TRY(const std::string answer, work.caller.send_for_xml(request, "ListPartsResult"));
    TRY(const PartPage page, parse_parts(answer));
    parts.insert(parts.end(), page.parts.begin(), page.parts.end());
    if (parts.size() > kDigestPartsMax) return malformed_response();
    if (!page.is_truncated || page.parts.empty() || page.parts.back().number <= marker) return parts;
    marker = page.parts.back().number;
  }
}

void abort_upload(JobContext& context, Caller& caller, const PendingUpload& upload) {
  const Outcome<Response> aborted = caller.send(upload_request("DELETE", context, upload));
  const bool is_unheard = !aborted && (aborted.error().code == Errc::unavailable || aborted.error().code == Errc::cancelled);
  if (!is_unheard) context.state.forget(upload);
}

}  // namespace gabion::sync::remote
