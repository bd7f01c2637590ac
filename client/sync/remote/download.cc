// Downloading a file, without the pieces that its local version has. It continues where an earlier attempt or process has
// stopped.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <map>

#include "client/sync/remote/responses.h"
#include "client/sync/remote/work.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

constexpr std::uint64_t kCheckpointBytes = 64 * MiB;

// The same while a file is only moved.
std::string staging_name(const Job& job) {
  constexpr std::size_t kContentBytes = 12;
  return fmt::format("{}-{}", id_text(job.node), hex_encode(as_bytes(sha256(as_bytes(job.content)).substr(0, kContentBytes))));
}

// The version of the file that the download is to replace.
class LocalPieces {
 public:
  explicit LocalPieces(const Work& work) {
    if (work.job.size <= kSmallFileMax || work.job.file.stamp.size <= kSmallFileMax) return;
    auto file = work.context.files.open(work.job.file);
    if (!file) return;
    file_ = *std::move(file);
    std::optional<Outline> outline = work.context.state.outline(work.job.replaced_digest);
    if (!outline) {
      Outcome<Outline> made = outline_file(work, *file_);
      if (!made) return;
      outline = *std::move(made);
    }
    std::uint64_t offset = 0;
    for (const Outline::Piece& piece : outline->pieces) {
      offsets_.try_emplace(piece.fingerprint, offset);
      offset += piece.length;
    }
  }

  bool empty() const { return offsets_.empty(); }

  // Empty unless the file has the piece now. Valid until the next call.
  ByteView read(const Outline::Piece& piece) {
    const auto found = offsets_.find(piece.fingerprint);
    if (found == offsets_.end()) return {};
    buffer_.resize(piece.length);
    const std::string_view wanted(piece.fingerprint.data(), piece.fingerprint.size());
    return file_->read(found->second, buffer_) && sha256(buffer_).starts_with(wanted) ? ByteView(buffer_) : ByteView();
  }

 private:
  std::unique_ptr<FileReader> file_;
  std::map<Outline::Fingerprint, std::uint64_t> offsets_;
  std::vector<std::byte> buffer_;
};

class Download {
 public:
  Download(const Work& work, StagedWriter& writer) : work_(work), job_(work.job), writer_(writer), outliner_(job_.size) {}

  Outcome<Outline> run() {
    const auto read = [this](std::uint64_t offset, MutableBytes out) { return writer_.read(offset, out); };
    TRY_OK(read_into(outliner_, work_, writer_.size(), read));
    work_.done = writer_.size();
    TRY_OK(reuse_local_pieces());
    TRY_OK(fetch_until(job_.size));
    return outliner_.finish();
  }

 private:
  // Stops early if the server does not tell the pieces.
  Outcome<> reuse_local_pieces() {
    LocalPieces local(work_);
    while (!local.empty() && writer_.size() < job_.size) {
      std::uint64_t offset = writer_.size();
      const std::vector<Outline::Piece> pieces = fetch_pieces(work_, offset);
      if (pieces.empty()) break;
      for (const Outline::Piece& piece : pieces) {
        if (work_.caller.connection().is_interrupted()) return interrupted();
        if (piece.length > job_.size - offset) return {};
        if (const ByteView bytes = local.read(piece); !bytes.empty()) {
          TRY_OK(fetch_until(offset));
          if (writer_.size() == offset) TRY_OK(append(bytes));
        }
        offset += piece.length;
      }
      TRY_OK(fetch_until(offset));
    }
    return {};
  }

  Outcome<> fetch_until(std::uint64_t end) {
    return writer_.size() >= end ? Outcome<>() : work_.caller.retry([&] { return attempt_until(end); });
  }

  Outcome<> attempt_until(std::uint64_t end) {
    const std::uint64_t from = writer_.size();
    if (from >= end) return {};
    Request request("GET", object_path(work_.context.disk, job_.path), Access::read);
    request.query["versionId"] = job_.revision;
    request.query["response-content-encoding"] = "identity";  // a proxy would unpack a file that is stored with an encoding
    if (from != 0) request.headers["range"] = fmt::format("bytes={}-", from);
    if (end != job_.size) request.headers["range"] = fmt::format("bytes={}-{}", from, end - 1);
    request.obeys_limits = true;
    // A proxy may ignore the range and send the whole file.
    std::uint64_t to_skip = from;
    request.receive = [&](const Response& response, ByteView bytes) -> Outcome<> {
      if (response.revision != job_.revision) return explain_foreign(work_.caller.server().origin, response.status, {});
      const std::size_t skipped = response.status == 206 ? 0 : std::min<std::uint64_t>(to_skip, bytes.size());
      to_skip -= skipped;
      return append(bytes.subspan(skipped));
    };
    const Outcome<Response> response = work_.caller.attempt(request);
    if (response && writer_.size() >= end) return {};
    Failure failure = response ? transient("The server sent only a part of the file.") : response.error();
    failure.made_progress = writer_.size() > from;
    return failure;
  }

  Outcome<> append(ByteView bytes) {
    const std::uint64_t before = writer_.size();
    if (bytes.size() > job_.size - before) return Failure(Errc::corrupt, "The server sent more than the size of the file.");
    TRY_OK(writer_.append(bytes));
    outliner_.add(bytes);
    work_.done = writer_.size();
    if (writer_.size() / kCheckpointBytes != before / kCheckpointBytes) TRY_OK(writer_.checkpoint());
    return {};
  }

  const Work& work_;
  const Job& job_;
  StagedWriter& writer_;
  Outliner outliner_;
};

Outcome<Outline> download_verified(const Work& work, StagedWriter& writer) {
  Outcome<Outline> outline = Download(work, writer).run();
  if (outline && !work.job.digest.empty() && outline->digest() != work.job.digest) {
    outline = Failure(Errc::corrupt, "The download does not have the digest that the server states, and was discarded.");
  }
  if (!outline && outline.error().code == Errc::corrupt) TRY_OK(writer.clear());
  return outline;
}

// What it appends counts as the bytes of an earlier attempt, which are verified.
Outcome<> copy_twin(const Work& work, StagedWriter& writer) {
  const auto twin = work.context.files.open(work.job.twin);
  for (std::vector<std::byte> buffer; twin && writer.size() < work.job.size; work.done = writer.size()) {
    if (work.caller.connection().is_interrupted()) return interrupted();
    buffer.resize(std::min<std::uint64_t>(MiB, work.job.size - writer.size()));
    if (!(*twin)->read(writer.size(), buffer)) break;
    TRY_OK(writer.append(buffer));
  }
  return {};
}

}  // namespace

std::vector<Outline::Piece> fetch_pieces(const Work& work, std::uint64_t offset) {
  Request request("GET", api_path(work.context.disk, "outline"), Access::read);
  request.query = {{"path", work.job.path}, {"revision", work.job.revision}, {"offset", std::to_string(offset)}};
  const auto document = work.caller.send_for_json(request);
  auto pieces = document ? read_pieces(*document) : document.error();
  return pieces ? *std::move(pieces) : std::vector<Outline::Piece>();
}

Outcome<JobOutput> download_file(const Work& work) {
  TRY(const auto writer, work.context.files.stage(staging_name(work.job), work.job.size));
  if (writer->size() > work.job.size) TRY_OK(writer->clear());
  if (!work.job.twin.path.empty()) TRY_OK(copy_twin(work, *writer));
  const bool is_resumed = writer->size() != 0;
  Outcome<Outline> outline = download_verified(work, *writer);
  // The bytes that were kept may be the damaged ones.
  if (!outline && outline.error().code == Errc::corrupt && is_resumed) outline = download_verified(work, *writer);
  if (!outline) return outline.error();
  work.context.state.keep(*outline);
  TRY(Staged staged, writer->finish());
  return JobOutput{outline->digest(), std::move(staged)};
}

std::vector<std::optional<std::string>> fetch_contents(const std::string& disk, Caller& caller, std::span<const Job> jobs) {
  json::array files;
  for (const Job& job : jobs) {
    json::object& file = files.emplace_back(json::object{{"path", job.path}}).get_object();
    if (!job.revision.empty()) file["revision"] = job.revision;
  }
  Request request("POST", api_path(disk, "contents"), Access::read);
  request.body = Body(json::serialize(json::object{{"files", std::move(files)}}));
  request.obeys_limits = true;
  request.stall_timeout = std::chrono::seconds(30);
  const Outcome<json::object> document = caller.send_for_json(request);
  auto contents = document ? read_contents(*document) : std::vector<std::optional<std::string>>();
  contents.resize(jobs.size());
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    if (contents[i] && sha256(as_bytes(*contents[i])) != jobs[i].digest) contents[i].reset();
  }
  return contents;
}

Outcome<JobOutput> stage_contents(const Work& work, std::string_view contents) {
  TRY(const auto writer, work.context.files.stage(staging_name(work.job), contents.size()));
  if (writer->size() != 0) TRY_OK(writer->clear());
  TRY_OK(writer->append(as_bytes(contents)));
  TRY(Staged staged, writer->finish());
  return JobOutput{work.job.digest, std::move(staged)};
}

}  // namespace gabion::sync::remote
