#include "server/local/replacements.h"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

constexpr Duration kReplacementTime = std::chrono::seconds(20);
constexpr Duration kReplacementPause = std::chrono::milliseconds(250), kReplacementPauseMax = std::chrono::seconds(30);

task<Result<boost::json::object>> post_to_admin_api(AdminAnswers& api, Context ctx, std::string path, boost::json::object body) {
  AdminRequest request;
  request.method = "POST";
  request.path = "/admin/v1/" + path;
  request.body = boost::json::serialize(body);
  co_return answered_body(co_await api.answer(ctx, std::move(request)));
}

// The lost drive whose place a new one takes: the one that was at the same path, else the only one that is lost.
Result<metadata::DriveInfo> choose_lost(NodeBase& node, const metadata::ClusterState& state, const std::string& path) {
  std::vector<metadata::DriveInfo> lost, given_up;
  for (const metadata::DriveInfo& drive : state.drives()) {
    const bool here = std::any_of(node.drives.all().begin(), node.drives.all().end(),
                                  [&](const auto& known) { return known->id().raw() == drive.id(); });
    if (NodeId{drive.node()} != node.self || here || drive.replaced()) continue;
    if (drive.path() == path) return drive;
    (drive.out() ? given_up : lost).push_back(drive);
  }
  if (lost.empty()) lost = std::move(given_up);
  if (lost.empty()) return Error(Errc::invalid, path + ": there is no lost drive to replace");
  if (lost.size() == 1) return lost.front();
  return Error(Errc::invalid, fmt::format("{}: {} drives are missing, among them {}; mount the new drive where the lost one was",
                                          path, lost.size(), lost.front().path()));
}

}  // namespace

Result<void> format_replacements(NodeBase& node, std::vector<OpenDrive> replacements, const GetEnv& getenv) {
  if (replacements.empty()) return {};
  const erasure::Profile profile = erasure::default_profile(node.config.data_drive_count());
  for (OpenDrive& replacement : replacements) {
    if (node.state().nodes_size() != 0) {
      TRY(const metadata::DriveInfo lost, choose_lost(node, node.state(), replacement.path));
      if (replacement.metadata_only && !lost.metadata_only()) {
        return Error(Errc::invalid, replacement.path + ": a drive of metadata.drives cannot replace a data drive");
      }
    }
    const bool lacks_copy = node.config.metadata_drives.empty() && node.drives.metadata_disks().size() < profile.parity + 1;
    const bool metadata = replacement.metadata_only || lacks_copy;
    TRY_OK(check_as_lasting(replacement.path, node.drives.devices()));
    TRY_OK(format_replacement(replacement, node.cluster, metadata, node.clock, node.rng));
    std::vector<OpenDrive> one;
    one.push_back(std::move(replacement));
    node.drives.adopt(std::move(one));
  }
  TRY_OK(write_membership(node.drives.disks(), node.key, node.membership.record()));
  // A second time, as the new drives get copies of what is kept on drives.
  auto copied = load_secrets(node.drives.metadata_disks(), false, node.rng, getenv, node.secrets.place);
  if (!copied) LOG(error, "serve", "secrets were not copied to the new drive", field("error", copied.error().message));
  return {};
}

Replacements::Replacements(NodeBase& node, AdminAnswers& api)
    : Periodic(node.clock, {"replacements",
                            "the lost drive is not replaced yet, will retry; `gabion admin drive replace` can override the check",
                            kReplacementPause}),
      node_(node),
      api_(api),
      backoff_(kReplacementPause, kReplacementPauseMax) {
  for (const auto& drive : node.drives.all()) {
    if (std::ranges::count(node.config.replace, drive->open.path) != 0) waiting_[drive->id()] = drive->open.path;
  }
}

task<Result<void>> Replacements::step(Context) {
  Result<void> outcome;
  for (auto each = waiting_.begin(); each != waiting_.end() && !stopping();) {
    const auto placed = co_await place_replacement(each->first, each->second);
    if (!placed) outcome = placed.error().within(each->second);
    each = placed ? waiting_.erase(each) : std::next(each);
  }
  rest(backoff_.next(node_.clock.now()));
  co_return outcome;
}

task<Result<void>> Replacements::place_replacement(DriveId id, std::string path) {
  Context ctx;
  ctx.deadline = node_.clock.now() + kReplacementTime;
  CO_TRY(const auto current, co_await node_.cluster_metadata().cluster_state(ctx));
  if (metadata::cluster::find_drive(current.state, id) != nullptr) co_return Result<void>();
  CO_TRY(const metadata::DriveInfo lost, choose_lost(node_, current.state, path));
  boost::json::object body;
  body["change"] = {
      {"kind", "replace-drive"}, {"drive", DriveId::from_raw(lost.id()).value_or(DriveId{}).to_hex()}, {"path", path}};
  CO_TRY(const auto plan, co_await post_to_admin_api(api_, ctx, "plans", body));
  body["planId"] = text_or_none(plan, "id");
  CO_CHECK(co_await post_to_admin_api(api_, ctx, "changes", std::move(body)));
  LOG(info, "serve", "replacing a lost drive with a new one", field("drive", path),
      field("lost", metadata::cluster::drive_name(lost)), field("new", id.to_hex()));
  co_return Result<void>();
}

}  // namespace gabion::serve
