#include "gateway/links/preview_reply.h"

#include "common/text.h"
#include "gateway/links/sender.h"
#include "gateway/links/service.h"
#include "gateway/links/subtree.h"
#include "gateway/links/visit.h"

namespace gabion::gateway::links {
namespace {

constexpr std::uint64_t kPreviewPagesMax = 10'000;

bool wants_pdf(const s3::RequestTarget& target) { return target.path.ends_with("/pdf"); }

// 0 if it is not a number.
std::uint64_t number_or(const s3::RequestTarget& target, std::string_view name, std::uint64_t absent) {
  const s3::QueryParameter* const given = target.find(name);
  return given ? parse_u64(given->value).value_or(0) : absent;
}

}  // namespace

Outcome<previews::Rendition> wanted_rendition(const s3::RequestTarget& target) {
  if (wants_pdf(target)) return previews::Rendition();
  const std::uint64_t side = number_or(target, "size", previews::kTileSide), page = number_or(target, "page", 1);
  if (side != previews::kTileSide && side != previews::kScreenSide) return Failure(kBadVisit, "'size' must be 360 or 1600.");
  if (page == 0 || page > kPreviewPagesMax) return Failure(kBadVisit, "'page' must be a number from 1 to 10000.");
  return previews::Rendition{static_cast<unsigned>(side), static_cast<unsigned>(page)};
}

task<Outcome<previews::Preview>> preview_of(const Service& service, const objects::Call& call, const objects::Entry& file,
                                            const std::string* revision, previews::Rendition wanted) {
  const objects::Objects& store = service.layer.objects;
  objects::ObjectRef version(file.path());
  if (revision != nullptr) version.version = *revision;
  const objects::ReadOptions options;
  CO_TRY(const objects::OpenObject object, co_await store.open(call, version, options));
  if (!version.version && object.version().entry().node() != file.state().node()) co_return Failure(kMovedMeanwhile);
  CO_TRY(previews::Preview preview, co_await service.previews.get(call, object, file.state().name(), wanted));
  CO_CHECK(co_await store.authorize(call, "s3:GetObject", version));
  co_return preview;
}

task<Outcome<>> send_preview(http::Exchange& exchange, const s3::RequestTarget& target, std::string name,
                             previews::Preview preview) {
  if (wants_pdf(target)) {
    set_content_headers(exchange, name + ".pdf", "application/pdf");
  } else {
    set_content_headers(exchange, name + ".jpg", "image/jpeg");
    exchange.set_header("Cache-Control", target.find("v") ? "max-age=2592000, immutable" : "no-cache");
    // Another session in the same browser must ask the server.
    exchange.set_header("Vary", "X-Gabion-Console, X-Gabion-Link-Session");
  }
  exchange.set_header("ETag", preview.etag);
  if (exchange.head().get("if-none-match").find(preview.etag) != std::string_view::npos) {
    co_await exchange.respond(304, {});
    co_return Outcome<>();
  }
  if (!co_await exchange.begin(200, preview.bytes.size())) co_return Failure(kClientGone);
  if (!co_await exchange.write(preview.bytes)) co_return Failure(kClientGone);
  co_return Outcome<>();
}

}  // namespace gabion::gateway::links
