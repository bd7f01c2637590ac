#include "server/storage/node_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/log.h"
#include "common/text.h"
#include "server/admin/cluster_view.h"
#include "server/config/serve.pb.h"

namespace gabion::serve {
namespace {

constexpr const char* kSharedSettingsRecord = "settings/shared";
constexpr Duration kSettingsPoll = std::chrono::milliseconds(500);
constexpr Duration kSettingsPatience = std::chrono::seconds(3);

struct SealedRecord {
  bool ParseFromString(const std::string& value) {  // NOLINT(readability-identifier-naming): as in protobuf
    sealed = value;
    return true;
  }
  std::string sealed;
};

Settings settings_in(const Config& config, const Secrets& secrets) {
  Settings own;
  const auto add = [&](const std::string& key, const std::string& value) { own[key] = {value, config.given.contains(key)}; };
  add("s3.any_region", config.any_region);
  add("s3.cors_origins", fmt::format("{}", fmt::join(config.cors_origins, ",")));
  add("s3.leading_slash", config.leading_slash);
  add("s3.object_acls", config.object_acls);
  add("s3.object_ownership", config.object_ownership);
  add("s3.policy_rules", config.policy_rules);
  own[kRootSetting] = {secrets.access_key + "=" + secrets.secret_key, !secrets.credentials_on_drives};
  return own;
}

}  // namespace

NodeSettings::NodeSettings(Needs needs)
    : Periodic(needs.clock, {"settings", "", kSettingsPoll}),
      needs_(std::move(needs)),
      own_(settings_in(needs_.config, needs_.secrets)),
      records_(needs_.metadata.follower()),
      root_(own_.at(kRootSetting).value) {
  apply([this](const std::string& key) { return own_.at(key).value; });
}

void NodeSettings::apply(const std::function<std::string(const std::string& key)>& value_of) {
  const auto ownership = gateway::objects::parse_ownership(value_of("s3.object_ownership"));
  if (ownership) in_force_.object_ownership = *ownership;
  in_force_.drops_leading_slash = value_of("s3.leading_slash") == "drop";
  in_force_.minio_policies = value_of("s3.policy_rules") == "minio";
  in_force_.ignores_acls = value_of("s3.object_acls") == "ignore";
  in_force_.any_region = value_of("s3.any_region") == "yes";
  const std::string listed = value_of("s3.cors_origins");
  std::vector<std::string> origins;
  for (const std::string_view origin : split(listed, ',')) {
    if (!origin.empty()) origins.emplace_back(origin);
  }
  in_force_.cors_origins.set(std::move(origins));
}

task<Result<NodeSettings::Stored>> NodeSettings::read(Context ctx) {
  CO_TRY(const auto found, co_await records_.read<SealedRecord>(ctx, kSharedSettingsRecord));
  Stored stored;
  if (found.empty()) co_return stored;
  stored.revision = found.front().revision;
  CO_TRY(const std::string opened, unwrap(needs_.secrets.master_key, found.front().value.sealed, kSharedSettingsRecord));
  SharedSettingsRecord record;
  if (!record.ParseFromString(opened)) co_return Error(Errc::corrupt, "the cluster's settings cannot be decoded");
  for (const auto& entry : record.entries()) {
    if (entry.node() == 0)
      stored.settings.agreed[entry.key()] = entry.value();
    else
      stored.settings.nodes[NodeId{entry.node()}][entry.key()] = {entry.value(), entry.given()};
  }
  co_return stored;
}

task<Result<void>> NodeSettings::write(Context ctx, Stored stored) {
  SharedSettingsRecord record;
  const auto add = [&record](NodeId node, const std::string& key, const Setting& setting) {
    auto& entry = *record.add_entries();
    entry.set_node(static_cast<std::uint32_t>(node));
    entry.set_key(key);
    entry.set_value(setting.value);
    entry.set_given(setting.given);
  };
  for (const auto& [key, value] : stored.settings.agreed) add(NodeId{}, key, {value});
  for (const auto& [node, settings] : stored.settings.nodes) {
    for (const auto& [key, setting] : settings) add(node, key, setting);
  }
  std::string sealed = wrap(needs_.secrets.master_key, as_bytes(record.SerializeAsString()), kSharedSettingsRecord, needs_.rng);
  co_return co_await records_.replace(ctx, kSharedSettingsRecord, stored.revision, std::move(sealed));
}

task<Result<void>> NodeSettings::settle(Context ctx, bool tells) {
  if (!needs_.is_shared()) co_return Result<void>();
  CO_TRY(Stored stored, co_await read(ctx));
  CO_TRY(const auto current, co_await needs_.metadata.cluster_state(ctx));
  const SharedSettings next = with_settings_of(stored.settings, current.state, needs_.self, own_, needs_.is_new);
  apply([&](const std::string& key) { return value_in_force(next, needs_.self, key); });
  if (const std::string root = value_in_force(next, needs_.self, kRootSetting); std::exchange(root_, root) != root) {
    LOG(info, "serve", "the root credentials were changed on another node, and apply here too");
    RootCredentials credentials(root.substr(0, root.find('=')), root.substr(root.find('=') + 1));
    co_await needs_.set_root(std::move(credentials));
  }
  if (!tells || next == stored.settings) co_return Result<void>();
  stored.settings = next;
  co_return co_await write(ctx, std::move(stored));
}

task<Result<void>> NodeSettings::follow() {
  if (!needs_.is_shared() || !is_due_.exchange(false)) co_return Result<void>();
  const auto settled = co_await settle(Context{.deadline = needs_.clock.now() + kSettingsPatience}, true);
  if (!settled) is_due_ = true;
  co_return settled;
}

void NodeSettings::hear(const metadata::Record& record) {
  if (record.key() == kSharedSettingsRecord) is_due_ = true;
}

task<Result<void>> NodeSettings::report(Context ctx, ClusterView& view) {
  if (view.nodes.size() < 2) co_return Result<void>();
  CO_TRY(Stored stored, co_await read(ctx));
  const auto was_removed = [&](const auto& entry) { return std::ranges::count(view.nodes, entry.first, &NodeView::id) == 0; };
  std::erase_if(stored.settings.nodes, was_removed);
  for (std::string& difference : differences_in(stored.settings)) {
    view.reported.push_back({Health::warn, "SETTINGS_DIFFER", std::move(difference),
                             "configure the value that all should have on the nodes that differ, and restart them"});
  }
  co_return Result<void>();
}

task<Result<void>> NodeSettings::reseal(Context ctx) {
  CO_TRY(Stored stored, co_await read(ctx));
  if (stored.revision == 0) co_return Result<void>();
  co_return co_await write(ctx, std::move(stored));
}

}  // namespace gabion::serve
