// GET /outline: the pieces of a file, by which a client finds out what it need not download.
#include "common/content_cutter.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/disk/routes.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::uint64_t kOutlinedBytesMax = 128 * MiB;
constexpr std::size_t kFingerprintBytes = 16;

class PieceList {
 public:
  void add(ByteView bytes) {
    while (!bytes.empty()) {
      const std::size_t taken = cutter_.take(bytes);
      digest_.update(bytes.first(taken));
      length_ += taken;
      bytes = bytes.subspan(taken);
      if (cutter_.at_cut()) end_piece();
    }
  }

  void end_piece() {
    if (length_ == 0) return;
    json::object piece;
    piece["length"] = std::exchange(length_, 0);
    piece["fingerprint"] = hex_encode(as_bytes(digest_.finish().substr(0, kFingerprintBytes)));
    pieces_.push_back(std::move(piece));
  }

  json::array take() { return std::move(pieces_); }

 private:
  ContentCutter cutter_{SecretKey()};
  Digest digest_{DigestKind::sha256};
  std::uint64_t length_ = 0;
  json::array pieces_;
};

}  // namespace

task<Outcome<>> get_outline(const Service& service, Request& request) {
  const objects::Objects& store = service.layer.objects;
  CO_TRY(const std::string path, request.required("path"));
  CO_TRY(std::string revision, request.required("revision"));
  request.subject = typed_path(path);
  const objects::ObjectRef file(request.subject, std::move(revision));
  const objects::ReadOptions options;
  CO_TRY(objects::OpenObject object, co_await store.open(request, file, options));
  const std::uint64_t size = object.version().size();
  CO_TRY(const auto offset, request.number("offset", 0, size));
  const objects::ByteRange range(offset.value_or(0), std::min(size - offset.value_or(0), kOutlinedBytesMax));
  request.allow_early_response();
  PieceList list;
  if (range.length != 0) {
    CO_TRY(const auto reader, co_await store.read_once(request, object, range));
    for (;;) {
      if (const auto alive = co_await request.keep_alive(); !alive) co_return objects::failure(request, alive.error());
      CO_TRY(const Bytes bytes, co_await reader->next());
      if (bytes.empty()) break;
      list.add(bytes.view());
    }
  }
  if (range.offset + range.length == size) list.end_piece();
  json::object body;
  body["pieces"] = list.take();
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
