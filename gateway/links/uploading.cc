// Uploads into the folder of an upload link. Neither the response nor the steps taken depend on which names exist there.
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/files/files.h"
#include "gateway/http/form_reader.h"
#include "gateway/links/allowance.h"
#include "gateway/links/names.h"
#include "gateway/links/routes.h"
#include "gateway/links/tokens.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kUploadTagBytes = 4;
constexpr std::uint64_t kUnchargedBytesMax = 8 * MiB;
constexpr std::size_t kFormOverheadMax = 64 * KiB;  // between two files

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
    if (is_last) CO_CHECK(co_await visit_.recheck());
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
  ++visit.stored_files;
  rename.source.set_if_sequence(stored->sequence());
  if (co_await layer.trees.move(visit, rename)) visit.subject = rename.to;
  co_return upload.size();
}

task<Outcome<ByteView>> read_upload_body(Visit& visit) {
  const auto piece = co_await visit.exchange.read_body();
  if (!piece) co_return piece.error().code == Errc::invalid ? Failure(kBadVisit) : s3::to_s3(piece.error());
  co_return *piece;
}

// The files of a multipart form, as they arrive.
class FormFiles {
 public:
  FormFiles(Visit& visit, std::string_view boundary) : visit_(visit), reader_(boundary) {}

  // The name that the next file was sent with; absent at the end of the form.
  task<Outcome<std::optional<std::string>>> next_file() {
    using Head = http::FormReader::Head;
    for (std::size_t skipped = 0; skipped <= kFormOverheadMax;) {
      CO_CHECK(co_await fill());
      const std::size_t before = input_.size();
      Head head = Head::incomplete;
      if (reader_.at_delimiter())
        head = reader_.read_head(input_);
      else
        reader_.read_content(input_);
      skipped += before - input_.size();
      if (head == Head::malformed) break;
      if (head == Head::end_of_form) co_return std::optional<std::string>();
      if (head == Head::part && !reader_.part().file_name.value_or("").empty()) co_return reader_.part().file_name;
    }
    co_return Failure(kBadVisit, "The form is malformed, or has more than 64 KiB of other fields.");
  }

  // The next bytes of that file; empty at its end.
  task<Outcome<ByteView>> read() {
    while (!reader_.at_delimiter()) {
      CO_CHECK(co_await fill());
      if (const ByteView piece = reader_.read_content(input_); !piece.empty()) co_return piece;
    }
    co_return ByteView();
  }

 private:
  task<Outcome<>> fill() {
    if (!input_.empty()) co_return Outcome<>();
    CO_TRY(input_, co_await read_upload_body(visit_));
    if (input_.empty()) co_return Failure(kBadVisit, "The form ends before its final boundary.");
    co_return Outcome<>();
  }

  Visit& visit_;
  http::FormReader reader_;
  ByteView input_;
};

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

task<Outcome<>> upload_form(Visit& visit) {
  FormFiles form(visit, http::form_boundary(visit.head.get("content-type")).value_or(""));
  const objects::ByteSource content = [&form] { return form.read(); };
  for (;;) {
    CO_TRY(const auto sent, co_await form.next_file());
    if (!sent) break;
    CO_TRY(std::string name, upload_name(*sent));
    // Each file has an audit record. The last one's is that of the request.
    if (visit.stored_files != 0) visit.state.items.emplace_back().key = visit.subject;
    CO_CHECK(co_await receive_file(visit, std::move(name), content, std::nullopt));
  }
  if (visit.stored_files == 0) co_return Failure(kBadVisit, "Choose at least one file.");
  co_return co_await visit.redirect(visit.base() + "?uploaded=" + std::to_string(visit.stored_files));
}

}  // namespace gabion::gateway::links
