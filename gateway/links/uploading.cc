// Uploads into the folder of an upload link. Neither the response nor the steps taken depend on which names exist there.
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/files/files.h"
#include "gateway/links/allowance.h"
#include "gateway/links/names.h"
#include "gateway/links/routes.h"
#include "gateway/links/tokens.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kUploadTagBytes = 4;
constexpr std::uint64_t kUnchargedBytesMax = 8 * MiB;

// Some clients send the whole path that the file has on their side.
Outcome<std::string> upload_name(std::string_view sent) {
  const std::string_view name = trim(sent.substr(sent.find_last_of("/\\") + 1));
  if (!objects::check_name(name))
    return Failure(kBadVisit, "The name of a file must be 1 to 255 bytes of UTF-8, and not . or ..");
  return portable_name(name);
}

// Passes a file's bytes on, and charges them to the link, so that its caps also bound the uploads in progress. A known length is
// charged at the start, and any other as it arrives.
class ChargedUpload {
 public:
  ChargedUpload(Visit& visit, objects::ByteSource source, std::optional<std::uint64_t> length)
      : visit_(visit), source_(std::move(source)), length_(length) {}

  task<Outcome<>> begin() { return charge(1, length_.value_or(0)); }

  task<Outcome<ByteView>> next() {
    CO_TRY(const ByteView piece, co_await source_());
    size_ += piece.size();
    const bool is_last = !is_complete_ && (length_ ? size_ == *length_ : piece.empty());
    // The link may have ended during a long upload.
    if (is_last) CO_CHECK(co_await visit_.recheck_upload());
    if (size_ > charged_ + (is_last ? 0 : kUnchargedBytesMax)) CO_CHECK(co_await charge(0, size_ - charged_));
    is_complete_ = is_complete_ || is_last;
    co_return piece;
  }

  // After a server error a complete file may exist, so its charge stays.
  task<void> refund(const Failure& cause) {
    if (is_complete_ && cause.code->status >= 500) co_return;
    const auto uncount = [this](Record& stored) {
      uncount_upload(stored, 1, charged_);
      return Outcome<>();
    };
    (void)co_await visit_.change_link(uncount);
  }

  std::uint64_t size() const { return size_; }

 private:
  task<Outcome<>> charge(std::uint64_t files, std::uint64_t bytes) {
    const auto count = [files, bytes](Record& stored) { return count_upload(stored, files, bytes); };
    CO_CHECK(co_await visit_.change_link(count));
    charged_ += bytes;
    co_return Outcome<>();
  }

  Visit& visit_;
  const objects::ByteSource source_;
  const std::optional<std::uint64_t> length_;
  std::uint64_t size_ = 0, charged_ = 0;
  bool is_complete_ = false;
};

// The file is stored under a name with a random tag, and then gets the plain name if that is free. So it survives a clash that
// arises while it is being received. Returns its size.
task<Outcome<std::uint64_t>> receive_file(Visit& visit, std::string name, objects::ByteSource source,
                                          std::optional<std::uint64_t> length) {
  const objects::Layer& layer = visit.service.layer;
  if (visit.has_expired()) co_return Failure(kNoSuchLink);
  metadata::Preconditions is_new_here;
  is_new_here.set_if_none_match_any(true);
  is_new_here.set_if_parent(visit.link.node());
  objects::Move rename;
  rename.from = visit.top.path() + tagged_name(name, hex_encode(as_bytes(random_bytes(layer.rng(), kUploadTagBytes))));
  rename.to = visit.top.path() + name;
  rename.target = is_new_here;
  visit.subject = rename.from;
  visit.visited_folder = visit.link.node();

  files::NewFile file;
  file.path = rename.from;
  file.length = length;
  file.options.conditions = is_new_here;
  ChargedUpload upload(visit, std::move(source), length);
  CO_CHECK(co_await upload.begin());
  objects::ByteSource charged = [&upload] { return upload.next(); };
  const auto stored = co_await files::store_file(layer, visit, std::move(charged), std::move(file));
  if (!stored) {
    co_await upload.refund(stored.error());
    if (stored.error().code == &s3::kAccessDenied) co_return Failure(kNotPermitted, "The link does not accept this file.");
    co_return stored.error();
  }
  const auto note_arrival = [&stored](Record& link) {
    link.set_last_arrival(std::max(link.last_arrival(), stored->sequence()));
    return Outcome<>();
  };
  // After a failure only the file is marked as new, and not its folder.
  if (layer.disks.has_marks()) (void)co_await visit.change_link(note_arrival);
  rename.source.set_if_sequence(stored->sequence());
  if (co_await layer.trees.move(visit, rename)) visit.subject = rename.to;
  co_return upload.size();
}

task<Outcome<ByteView>> read_upload_body(Visit& visit) {
  const auto piece = co_await visit.exchange.read_body();
  if (!piece) co_return piece.error().code == Errc::invalid ? Failure(kBadVisit) : s3::to_s3(piece.error());
  co_return *piece;
}

}  // namespace

task<Outcome<>> upload_file(Visit& visit) {
  CO_TRY(const std::string name, upload_name(visit.parameter("name")));
  const auto length = visit.head.chunked ? std::nullopt : std::optional(visit.head.content_length.value_or(0));
  objects::ByteSource body = [&visit] { return read_upload_body(visit); };
  CO_TRY(const std::uint64_t size, co_await receive_file(visit, name, std::move(body), length));
  boost::json::object out;
  out["name"] = name;
  out["size"] = size;
  co_return co_await visit.respond_json(std::move(out), 201);
}

}  // namespace gabion::gateway::links
