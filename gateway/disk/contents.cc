// POST /contents: many small files in one response. Each is read by a call of its own, as a GetObject is.
#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "common/encoding.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/files/steps.h"
#include "gateway/objects/page_memory.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kContentsMax = 200;
constexpr std::uint64_t kContentBytesMax = 16 * KiB;
constexpr std::size_t kContentsRequestMax = 2 * MiB;

Outcome<std::vector<objects::ObjectRef>> parse_wanted_files(const json::object& body) {
  TRY_OK(Fields(body).allow_only({"files"}));
  const json::value* const list = body.if_contains("files");
  if (!list || !list->is_array()) return invalid("'files' must be an array.");
  if (list->get_array().size() > kContentsMax) return invalid(fmt::format("'files' may have {} elements.", kContentsMax));
  std::vector<objects::ObjectRef> wanted;
  for (const json::value& element : list->get_array()) {
    if (!element.is_object()) return invalid("The elements of 'files' must be objects.");
    const Fields fields(element.get_object());
    TRY_OK(fields.allow_only({"path", "revision"}));
    TRY(const std::string path, fields.required_text("path"));
    TRY(auto revision, fields.text("revision"));
    wanted.emplace_back(typed_path(path), std::move(revision));
  }
  return wanted;
}

task<Outcome<std::string>> read_small_content(const objects::Layer& layer, const objects::Call& call,
                                              const objects::ObjectRef& file) {
  const objects::ReadOptions options;
  CO_TRY(objects::OpenObject object, co_await layer.objects.open(call, file, options));
  const objects::ByteRange whole(0, object.version().size());
  if (whole.length > kContentBytesMax) co_return invalid("The file is larger than 16 KiB. Download it with an S3 request.");
  std::string data;
  if (whole.length == 0) co_return data;
  CO_TRY(const auto reader, co_await layer.objects.read_once(call, object, whole));
  for (;;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty()) co_return data;
    data.append(as_text(piece.view()));
  }
}

}  // namespace

task<Outcome<>> read_contents(const Service& service, Request& request) {
  CO_TRY(const json::object asked, co_await request.read_json(kContentsRequestMax));
  CO_TRY(const std::vector<objects::ObjectRef> wanted, parse_wanted_files(asked));
  http::ResponseHold hold(request.exchange.response_account());
  CO_CHECK(co_await objects::reserve_for_response(request, hold, wanted.size() * kContentBytesMax * 4 / 3));
  request.allow_early_response();
  const objects::BucketRef disk = files::disk_of(request);
  json::array results(wanted.size());
  const auto read_one = [&](std::size_t i) -> task<void> {
    const auto work = [&](objects::InnerCall& call) { return read_small_content(service.layer, call, wanted[i]); };
    objects::Step step("GetObject", "GET", {}, wanted[i].key);
    const auto data = co_await files::run_step(service.layer, request, disk, std::move(step), work);
    results[i] = data ? json::object{{"data", base64_encode(as_bytes(*data))}} : failed_item_json(data.error());
  };
  co_await files::run_together(request, wanted.size(), read_one);
  json::object body;
  body["results"] = std::move(results);
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
