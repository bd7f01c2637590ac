#include "server/admin/backup/backup_definitions.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "common/disk/mounts.h"
#include "common/exact_date.h"
#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "gateway/objects/names.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/backup/repository/care.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kDefaultKeep = "14d,8w,12m";
constexpr std::size_t kBackupNameMax = 63, kBackupTargetMax = 900, kPassphraseMin = 8;
constexpr std::uint64_t kLockSecondsMin = 86'400, kLockSecondsMax = 3650 * kLockSecondsMin, kReadDaysMax = 365;
constexpr Duration kRemovalWait = std::chrono::seconds(10), kRemovalPoll = std::chrono::milliseconds(100);
constexpr Duration kReachTime = std::chrono::seconds(2);

Result<void> check_backup_name(std::string_view name) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); };
  const auto is_allowed = [&](char c) { return is_plain(c) || c == '-' || c == '_' || c == '.'; };
  if (!name.empty() && name.size() <= kBackupNameMax && is_plain(name[0]) && std::all_of(name.begin(), name.end(), is_allowed)) {
    return {};
  }
  return Error(Errc::invalid, "a backup's name has 1 to 63 letters, digits, '-', '_' and '.', and begins with a letter or digit");
}

Result<void> take_backup_target(const std::string& directory, const std::string& remote, backup::Definition& definition) {
  if (directory.empty() == remote.empty()) return Error(Errc::invalid, "specify either \"directory\" or \"remote\"");
  definition.clear_directory();
  definition.clear_remote();
  definition.clear_remote_path();
  std::string target = directory.empty() ? remote : std::filesystem::path(directory).lexically_normal().string();
  while (target.ends_with('/')) target.pop_back();
  if (target.size() > kBackupTargetMax || target.find('\0') != std::string::npos) {
    return Error(Errc::invalid, fmt::format("the target must have at most {} bytes and no NUL", kBackupTargetMax));
  }
  if (remote.empty()) {
    if (!target.starts_with('/')) return Error(Errc::invalid, "the directory must be an absolute path other than /");
    definition.set_directory(target);
    return {};
  }
  const std::size_t slash = target.find('/');
  if (slash == std::string::npos || slash == 0 || target.find("//") != std::string::npos) {
    return Error(Errc::invalid, fmt::format("'{}' names no bucket; write REMOTE/BUCKET or REMOTE/BUCKET/PREFIX", remote));
  }
  definition.set_remote(target.substr(0, slash));
  definition.set_remote_path(target.substr(slash + 1));
  return {};
}

Result<void> take_backup_settings(const doc::BackupSettings& given, backup::Definition& definition) {
  if (given.keep && !given.keep->empty()) definition.set_keep(std::string(trim(*given.keep)));
  TRY_OK(repository::parse_keep(definition.keep()));
  const std::uint64_t lock = given.lock_seconds.value_or(definition.lock_seconds());
  if (lock != 0 && definition.remote().empty())
    return Error(Errc::invalid, "a lock needs a bucket with Object Lock as the target");
  if (lock != 0 && (lock < kLockSecondsMin || lock > kLockSecondsMax)) {
    return Error(Errc::invalid, "a lock lasts from one day to ten years");
  }
  definition.set_lock_seconds(lock);
  if (given.read_days > kReadDaysMax) return Error(Errc::invalid, "all contents are read within 1 to 365 days, or never (0)");
  if (given.read_days) definition.set_read_days(static_cast<std::uint32_t>(*given.read_days));
  return {};
}

Result<void> take_attachment(const doc::BackupRequest& given, backup::Definition& definition) {
  const bool read_only = given.read_only == true;
  const std::string as_of = given.as_of ? given.as_of->text : "";
  definition.set_read_only(read_only);
  definition.set_as_of_us(parse_exact_date(as_of).value_or(0));
  if (!as_of.empty() && (definition.as_of_us() == 0 || !read_only || definition.remote().empty())) {
    return Error(Errc::invalid,
                 "reading a repository as of a time needs a time of RFC 3339, and a versioned bucket attached read-only");
  }
  if (read_only && (given.keep || given.lock_seconds || given.read_days || given.tenant || given.bucket)) {
    return Error(Errc::invalid, R"(an attached repository has no "keep", "lockSeconds", "readDays", "tenant" or "bucket")");
  }
  if (read_only) definition.clear_keep();
  return {};
}

Result<void> check_backup_passphrase(std::string_view passphrase) {
  if (passphrase.size() >= kPassphraseMin) return {};
  return Error(Errc::invalid, fmt::format("the passphrase must have at least {} bytes", kPassphraseMin));
}

// Everything but the scope.
Result<backup::Definition> definition_in(const doc::BackupRequest& given) {
  backup::Definition definition;
  definition.set_name(given.name);
  TRY_OK(check_backup_name(definition.name()));
  TRY_OK(take_backup_target(given.directory.value_or(""), given.remote.value_or(""), definition));
  definition.set_keep(std::string(kDefaultKeep));
  TRY_OK(take_backup_settings(given, definition));
  TRY_OK(take_attachment(given, definition));
  if (!given.node || given.node->empty()) return definition;
  TRY(const NodeId bound, node_of(*given.node));
  definition.set_node(static_cast<std::uint32_t>(bound));
  return definition;
}

task<Result<void>> take_backup_scope(BackupCall& call, std::string tenant, std::string name, backup::Definition& definition) {
  if (!tenant.empty()) CO_CHECK(co_await call.needs.accounts.tenant(call.ctx, tenant));
  definition.set_tenant(tenant);
  if (name.empty()) co_return Result<void>();
  const std::string own = tenant.empty() ? std::string(gateway::iam::kDefaultTenant) : tenant;
  const auto bucket =
      co_await call.needs.metadata.bucket(call.ctx, gateway::objects::bucket_record(call.needs.tenants, name, own));
  if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
  if (!bucket || !backup::covers(definition, *bucket)) {
    co_return Error(Errc::not_found, fmt::format("the tenant {} has no bucket '{}'", own, name));
  }
  definition.set_tenant(bucket->owner());
  definition.set_bucket(bucket->name());
  co_return Result<void>();
}

Result<void> check_outside_drives(const std::string& directory, const std::vector<std::string>& drives) {
  for (const std::string& drive : drives) {
    std::error_code code;
    const std::string root = (std::filesystem::absolute(drive, code) / "").lexically_normal().string();
    if (!code && ((directory + "/").starts_with(root) || is_stored_within(directory, root))) {
      return Error(Errc::invalid, fmt::format("{} is inside the drive {}, and would be lost with it", directory, drive));
    }
  }
  return {};
}

// A node that does not answer, or is older, may have the directory.
task<bool> is_only_here(BackupCall& call, const metadata::ClusterState& state, std::string name) {
  bool has_asked = false;
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (NodeId{node.id()} == call.needs.self || node.out()) continue;
    AdminRequest request;
    request.method = "GET";
    request.path = fmt::format("/admin/v1/backups/{}/reach", name);
    Context ctx = call.ctx;
    ctx.deadline = std::min(ctx.deadline, call.needs.clock.now() + kReachTime);
    const auto answer = co_await call.needs.ask(ctx, NodeId{node.id()}, std::move(request));
    if (!answer) co_return false;
    const auto reached = answered_body(*answer);
    if (reached || reached.error().code != Errc::conflict) co_return false;
    has_asked = true;
  }
  co_return has_asked;
}

}  // namespace

AdminResult add_backup(BackupCall& call, doc::BackupRequest given) {
  CO_TRY(backup::Definition definition, definition_in(given));
  CO_CHECK(check_backup_passphrase(given.passphrase));
  CO_TRY(const auto current, co_await call.needs.metadata.cluster_state(call.ctx));
  if (const NodeId bound{definition.node()}; bound != NodeId{} && bound != call.needs.self) {
    const auto& nodes = current.state.nodes();
    const auto is_it = [&](const metadata::NodeInfo& node) { return node.id() == definition.node() && !node.out(); };
    if (std::any_of(nodes.begin(), nodes.end(), is_it)) co_return co_await call.send_to(bound);
    co_return Error(Errc::not_found, fmt::format("there is no node {}", to_string(bound)));
  }
  if (definition.remote().empty() && !definition.read_only())
    CO_CHECK(check_outside_drives(definition.directory(), call.needs.drives));
  CO_CHECK(co_await take_backup_scope(call, given.tenant.value_or(""), given.bucket.value_or(""), definition));
  CO_TRY(std::vector<std::string> notes, co_await call.needs.backups.probe(call.ctx, definition));
  backup::Backup added;
  CO_TRY(added.definition, co_await call.needs.backups.add(call.ctx, std::move(definition), std::move(given.passphrase)));
  const std::string name = added.definition.name();
  bool binds = added.definition.remote().empty() && added.definition.node() == 0;
  if (binds) binds = co_await is_only_here(call, current.state, name);
  if (binds) {
    const backup::Backups::Edit bind = [&call](backup::Definition& one) {
      one.set_node(static_cast<std::uint32_t>(call.needs.self));
    };
    CO_TRY(added.definition, co_await call.needs.backups.change(call.ctx, name, bind));
    notes.push_back(
        fmt::format("only {} has this directory, so the backup stops while that node is down", to_string(call.needs.self)));
  }
  call.needs.changed();
  doc::Backup out = backup_json(added, call.needs.clock.wall());
  out.notes = std::move(notes);
  co_return doc::write(out);
}

task<Result<doc::Backup>> reach_backup(BackupCall& call) {
  CO_TRY(const backup::Backup found, co_await call.needs.backups.find(call.ctx, call.name));
  const auto opened = co_await call.needs.backups.open(call.ctx, found.definition);
  if (!opened) co_return opened.error().as(Errc::conflict);
  co_return backup_json(found, call.needs.clock.wall());
}

AdminResult set_backup(BackupCall& call, doc::BackupChange given) {
  CO_TRY(backup::Backup found, co_await call.own());
  const bool moves = given.directory || given.remote;
  const NodeId bound{found.definition.node()};
  if (moves && bound != NodeId{} && bound != call.needs.self) co_return co_await call.send_to(bound);
  const auto take = [&given, moves](backup::Definition& one) -> Result<void> {
    if (moves) TRY_OK(take_backup_target(given.directory.value_or(""), given.remote.value_or(""), one));
    if (moves) one.set_flushes_wanted(one.flushes_wanted() + 1);  // which ends an ejection
    return take_backup_settings(given, one);
  };
  backup::Definition wanted = found.definition;
  CO_CHECK(take(wanted));
  if (moves && wanted.remote().empty()) CO_CHECK(check_outside_drives(wanted.directory(), call.needs.drives));
  if (moves) CO_CHECK(co_await call.needs.backups.check_moved(call.ctx, wanted));
  std::vector<std::string> notes;
  if (moves || wanted.lock_seconds() > found.definition.lock_seconds()) {
    CO_TRY(notes, co_await call.needs.backups.probe(call.ctx, wanted));
  }
  const backup::Backups::Edit edit = [&take](backup::Definition& one) {
    backup::Definition changed = one;
    if (take(changed)) one = std::move(changed);
  };
  CO_TRY(found.definition, co_await call.change(edit));
  doc::Backup out = backup_json(found, call.needs.clock.wall());
  out.notes = std::move(notes);
  co_return doc::write(out);
}

AdminResult set_backup_passphrase(BackupCall& call, doc::BackupPassphrase given) {
  CO_CHECK(check_backup_passphrase(given.passphrase));
  CO_TRY(backup::Backup found, co_await call.own());
  const NodeId bound{found.definition.node()};
  if (bound != NodeId{} && bound != call.needs.self) co_return co_await call.send_to(bound);
  const auto old = given.keep_others == true ? backup::OldPassphrases::keep : backup::OldPassphrases::retire;
  CO_TRY(found.definition,
         co_await backup::set_passphrase(call.ctx, call.needs.backups, found.definition, std::move(given.passphrase), old));
  call.needs.changed();
  co_return doc::write(backup_json(found, call.needs.clock.wall()));
}

// It waits a little for the worker, so that the name and the target are usually free afterwards.
task<Result<doc::Backup>> remove_backup(BackupCall& call) {
  Clock& clock = call.needs.clock;
  const backup::Backups::Edit mark = [&clock](backup::Definition& definition) { definition.set_removed_us(clock.wall()); };
  CO_TRY(backup::Backup removed, co_await call.needs.backups.find(call.ctx, call.name));
  if (removed.definition.read_only()) {
    CO_CHECK(co_await call.needs.backups.erase(call.ctx, removed.definition));
    co_return backup_json(removed, clock.wall());
  }
  removed.status.Clear();
  removed.drill.Clear();
  CO_TRY(removed.definition, co_await call.change(mark));
  const auto is_it = [&removed](const backup::Backup& one) { return one.definition.id() == removed.definition.id(); };
  for (const TimePoint end = clock.now() + kRemovalWait; clock.now() < end; co_await clock.sleep(kRemovalPoll)) {
    const auto all = co_await call.needs.backups.list(call.ctx);
    if (!all || std::none_of(all->begin(), all->end(), is_it)) break;
  }
  co_return backup_json(removed, clock.wall());
}

}  // namespace gabion::serve
