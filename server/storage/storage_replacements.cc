// `serve --replace`: the node asks the leader for the change that `gabion admin drive replace` makes, so the same checks apply.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/admin/json_texts.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kReplacementTime = std::chrono::seconds(20);
constexpr Duration kReplacementPauseMax = std::chrono::seconds(30);

task<Result<boost::json::object>> post_to_admin_api(AdminAnswers& api, Context ctx, std::string path, boost::json::object body) {
  AdminRequest request;
  request.method = "POST";
  request.path = "/admin/v1/" + path;
  request.body = boost::json::serialize(body);
  co_return answered_body(co_await api.answer(ctx, std::move(request)));
}

}  // namespace

// Repeats what was refused, as the nodes and drives that the rebuild needs may return.
task<void> Storage::place_replacements() {
  std::map<DriveId, std::string> waiting;
  for (const auto& drive : drives_.all()) {
    if (std::ranges::count(config_.replace, drive->open.path) != 0) waiting[drive->id()] = drive->open.path;
  }
  for (Duration pause = std::chrono::milliseconds(250); !waiting.empty() && !stopping_;) {
    for (auto each = waiting.begin(); each != waiting.end() && !stopping_;) {
      const auto placed = co_await place_replacement(each->first, each->second);
      if (!placed) {
        LOG(warn, "serve", "the lost drive is not replaced yet, will retry; `gabion admin drive replace` can override the check",
            field("drive", each->second), field("error", placed.error().message));
      }
      each = placed ? waiting.erase(each) : std::next(each);
    }
    if (!waiting.empty()) co_await stopping_.sleep(clock_, pause);
    pause = std::min(2 * pause, kReplacementPauseMax);
  }
}

task<Result<void>> Storage::place_replacement(DriveId id, std::string path) {
  Context ctx;
  ctx.deadline = clock_.now() + kReplacementTime;
  CO_TRY(const auto current, co_await metadata().cluster_state(ctx));
  if (metadata::cluster::find_drive(current.state, id) != nullptr) co_return Result<void>();
  CO_TRY(const metadata::DriveInfo lost, choose_lost(current.state, path));
  boost::json::object body;
  body["change"] = {
      {"kind", "replace-drive"}, {"drive", DriveId::from_raw(lost.id()).value_or(DriveId{}).to_hex()}, {"path", path}};
  CO_TRY(const auto plan, co_await post_to_admin_api(admin_api(), ctx, "plans", body));
  body["planId"] = text_or_none(plan, "id");
  CO_CHECK(co_await post_to_admin_api(admin_api(), ctx, "changes", std::move(body)));
  LOG(info, "serve", "replacing a lost drive with a new one", field("drive", path),
      field("lost", metadata::cluster::drive_name(lost)), field("new", id.to_hex()));
  co_return Result<void>();
}

}  // namespace gabion::serve
