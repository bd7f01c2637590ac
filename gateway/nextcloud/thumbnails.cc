// The routes of thumbnails. The apps scale what they get, so the two sizes that the disk API has are enough.
#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/links/links.h"
#include "gateway/links/preview_reply.h"
#include "gateway/nextcloud/branches.h"
#include "gateway/nextcloud/parameters.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::uint64_t kTileWantedMax = 512;  // the apps' largest cell of a grid

task<Outcome<>> send_thumbnail(const Service& service, Request& request, const objects::Entry& file, std::string_view width,
                               std::string_view height) {
  if (file.state().is_folder()) co_return Failure(previews::kNoPreview);
  previews::Rendition wanted;
  const std::uint64_t side = std::max(parse_u64(width).value_or(0), parse_u64(height).value_or(0));
  wanted.side = side <= kTileWantedMax ? previews::kTileSide : previews::kScreenSide;
  auto preview = co_await links::preview_of(service.links.service(), request, file, nullptr, wanted);
  // After a 503, an app would hold all its other requests too.
  if (!preview && preview.error().code->status == 503) co_return Failure(s3::kSlowDown, preview.error().message);
  if (!preview) co_return preview.error();
  const s3::RequestTarget picture;
  co_return co_await links::send_preview(request.exchange, picture, file.state().name(), *std::move(preview));
}

}  // namespace

task<Outcome<>> get_preview(const Service& service, Request& request) {
  CO_TRY(Parameters sent, parse_parameters(request.head.query(), {}));
  CO_TRY(std::string path, parse_tree_path(sent["file"]));
  auto opening = sent.contains("fileId") ? open_by_id(service, request, sent["fileId"]) : open_by_path(service, request, path);
  CO_TRY(const Located file, co_await std::move(opening));
  co_return co_await send_thumbnail(service, request, file.entry, sent["x"], sent["y"]);
}

task<Outcome<>> get_thumbnail(const Service& service, Request& request) {
  CO_TRY(std::string path, tree_path(std::span(request.arguments).subspan(2)));
  CO_TRY(const Located file, co_await open_by_path(service, request, std::move(path)));
  co_return co_await send_thumbnail(service, request, file.entry, request.arguments[0], request.arguments[1]);
}

}  // namespace gabion::gateway::nextcloud
