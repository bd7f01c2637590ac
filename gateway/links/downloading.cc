// The content or a preview of a file, and a folder as a zip. A download is counted before its first byte is sent.
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/crypto/digest.h"
#include "gateway/edge/edge_exchange.h"
#include "gateway/http/ranges.h"
#include "gateway/links/allowance.h"
#include "gateway/links/codes.h"
#include "gateway/links/names.h"
#include "gateway/links/preview_reply.h"
#include "gateway/links/routes.h"
#include "gateway/links/sender.h"
#include "gateway/links/subtree.h"
#include "gateway/links/zip_download.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kDownloadKeyBytes = 16;

// The client's address is part of it, so that a session that is passed on does not lift the limit.
std::string visitor_of(const Visit& visit) { return visit.session + client_network(visit.head.peer); }

// The same for all requests of one visitor for the same bytes, also if the file is renamed.
std::string download_key(const std::string& visitor, const objects::Entry& file) {
  std::string message = visitor + file.state().node();
  append_be64(message, file.state().content());
  return sha256(as_bytes(message)).substr(0, kDownloadKeyBytes);
}

// Refuses early what charge_download() would refuse.
Outcome<> check_download(const Visit& visit, const std::string& key) {
  if (downloads_left(visit.link) == 0U && !is_counted(visit.link, key, visit.service.layer.clock().wall())) {
    return Failure(kNoDownloadsLeft);
  }
  return {};
}

task<Outcome<>> charge_download(Visit& visit, const std::string& key) {
  const WallMicros now = visit.service.layer.clock().wall();
  if (visit.head.method == "HEAD" || visit.link.right() != Record::DOWNLOAD || is_counted(visit.link, key, now)) {
    co_return Outcome<>();
  }
  const auto count = [&key, now](Record& stored) { return count_download(stored, key, now); };
  co_return co_await visit.change_link(count);
}

// Absent: the whole file.
Outcome<std::optional<objects::ByteRange>> wanted_range(const http::RequestHead& head, std::string_view etag,
                                                        std::uint64_t size) {
  const std::string* const condition = head.find("if-range");
  if (condition && *condition != etag) return std::nullopt;
  const std::string_view header = head.get("range");
  const auto ranges = http::select_ranges(header, size);
  if (!ranges || header.find(',') != std::string_view::npos) return std::nullopt;
  if (ranges->empty()) return Failure(s3::kInvalidRange).with("Content-Range", fmt::format("bytes */{}", size));
  return std::optional(ranges->front());
}

// Empty: the file is sent as an attachment.
Outcome<std::string_view> wanted_preview(const Visit& visit, std::string_view name) {
  const bool is_view = visit.link.right() == Record::VIEW;
  const std::string_view type = is_view || visit.parameter("inline") == "true" ? preview_type(name) : std::string_view();
  if (is_view && type.empty())
    return Failure(kNotPermitted, "The link is for viewing only, and this type of file cannot be shown.");
  return type;
}

task<Outcome<>> recheck_file(Visit& visit, const objects::Entry& file) {
  CO_CHECK(co_await visit.renew_rights());
  if (!visit.service.layer.objects.allows(visit, "s3:GetObject", file.path(), &file.version())) co_return Failure(kNoSuchFile);
  co_return Outcome<>();
}

}  // namespace

task<Outcome<>> get_content(Visit& visit) {
  const objects::Layer& layer = visit.service.layer;
  CO_TRY(const objects::Entry file, co_await find_below(layer, visit, visit.top, visit.parameter("path")));
  visit.subject = file.path();
  if (is_folder(file)) co_return Failure(kBadVisit, "The path is that of a folder.");
  const metadata::NodeState& state = file.state();
  CO_TRY(const std::string_view preview, wanted_preview(visit, state.name()));
  // An edge cache's fill continues the download that its referral has counted.
  std::string visitor = edge::fill_ticket(visit.exchange);
  if (visitor.empty()) {
    if (visit.session.empty()) visit.begin_session();
    visitor = visitor_of(visit);
  }
  const std::string key = download_key(visitor, file);
  CO_CHECK(check_download(visit, key));
  CO_TRY(objects::OpenObject object, co_await open_in_place(layer, visit, state.node(), state.revision(), file.path()));
  const std::uint64_t size = object.version().size();
  const std::string etag = fmt::format("\"{}\"", objects::etag_text(object.version()));
  CO_TRY(const auto part, wanted_range(visit.head, etag, size));
  const objects::ByteRange range = part.value_or(objects::ByteRange(0, size));

  // A file that cannot be read does not use up a download.
  std::unique_ptr<objects::Reader> reader;
  Bytes piece;
  const bool is_head = visit.head.method == "HEAD";
  if (!is_head && range.length != 0) {
    CO_TRY(reader, co_await edge::read_or_refer(layer.objects, visit, object, range, visitor));
  }
  if (reader) {
    CO_TRY(piece, co_await reader->next());
  }
  CO_CHECK(co_await charge_download(visit, key));

  http::Exchange& exchange = visit.exchange;
  set_content_headers(exchange, state.name(), preview);
  exchange.set_header("Accept-Ranges", "bytes");
  exchange.set_header("ETag", etag);
  if (part) exchange.set_header("Content-Range", http::content_range(range, size));
  if (!co_await exchange.begin(part ? 206 : 200, reader || is_head ? range.length : 0)) co_return Failure(kClientGone);
  Sender sender(exchange, layer.clock(), [&visit, &file] { return recheck_file(visit, file); });
  while (!piece.empty()) {
    CO_CHECK(co_await sender.write(std::move(piece)));
    CO_TRY(piece, co_await reader->next());
  }
  co_return Outcome<>();
}

task<Outcome<>> get_preview(Visit& visit) {
  const objects::Layer& layer = visit.service.layer;
  CO_TRY(const previews::Rendition wanted, wanted_rendition(visit.target));
  CO_TRY(const objects::Entry file, co_await find_below(layer, visit, visit.top, visit.parameter("path")));
  visit.subject = file.path();
  if (is_folder(file)) co_return Failure(kBadVisit, "The path is that of a folder.");
  // A thumbnail shows enough of a file to defeat a download limit, so under a limit it is the file's download.
  const auto is_download = [&] { return wanted.side == 0 || visit.link.has_max_downloads(); };
  if (is_download() && visit.session.empty()) visit.begin_session();
  const std::string key = download_key(visitor_of(visit), file);
  CO_CHECK(check_download(visit, key));
  const metadata::NodeState& state = file.state();
  CO_TRY(const objects::OpenObject object, co_await open_in_place(layer, visit, state.node(), state.revision(), file.path()));
  CO_TRY(previews::Preview preview, co_await visit.service.previews.get(visit, object, state.name(), wanted));
  CO_CHECK(co_await recheck_file(visit, file));
  if (is_download()) CO_CHECK(co_await charge_download(visit, key));
  co_return co_await send_preview(visit.exchange, visit.target, state.name(), std::move(preview));
}

task<Outcome<>> get_zip(Visit& visit) {
  const objects::Layer& layer = visit.service.layer;
  CO_TRY(objects::Entry folder, co_await find_below(layer, visit, visit.top, visit.parameter("path")));
  visit.subject = folder.path();
  if (!is_folder(folder)) co_return Failure(kBadVisit, "Only a folder can be downloaded as a zip.");
  const std::string no_key;
  CO_CHECK(check_download(visit, no_key));
  ZipDownload zip(layer, visit.service.zips, visit, ZipDownload::Unreadable::leave_out);
  if (visit.target.find("only") != nullptr) zip.select(visit.parameter("only"));
  CO_CHECK(co_await zip.prepare(std::move(folder), visit.link.node()));
  CO_CHECK(co_await charge_download(visit, no_key));
  const Sender::Recheck renew = [&visit] { return visit.renew_rights(); };
  co_return co_await zip.send(renew);
}

}  // namespace gabion::gateway::links
