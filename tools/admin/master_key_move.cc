// `cluster move-master-key`, which runs on the node. It never overwrites a file, and deletes from the drives only keys that the
// file holds.
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>

#include "common/disk/mounts.h"
#include "common/text_file.h"
#include "server/admin/health/health_documents.h"
#include "server/config/local_server.h"
#include "server/keys/kept_text.h"
#include "server/keys/master_key.h"
#include "server/keys/opened_drives.h"
#include "tools/admin/commands.h"
#include "tools/admin/secret_file.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr const char* kKeyFileVariable = "GABION_MASTER_KEY_FILE";

// Of the node that answers.
struct KeyMove {
  std::filesystem::path file;
  std::string key_name;  // of the key that opens the cluster's data
  std::set<std::string> drives;
  bool reads_drives = false, reads_file = false;
};

Answer survey_key_move(Session& session, KeyMove& move) {
  auto key = call(session, doc::kGetMasterKey);
  if (key.exit != Exit::ok) return std::move(key);
  if (key.value.changing) return {Exit::conflict, master_key_line(key.value) + "; wait until that has ended", {}};
  auto setup = call(session, doc::kGetNodeSetup);
  if (setup.exit != Exit::ok) return std::move(setup);
  if (!setup.value.node) return invalid_answer("node");
  auto drives = call(session, doc::kListDrives);
  if (drives.exit != Exit::ok) return std::move(drives);
  move.key_name = key.value.name;
  for (const doc::Drive& drive : drives.value.items) {
    if (drive.node == setup.value.node && !drive.path.empty()) move.drives.insert(drive.path);
  }
  std::error_code missing;
  const std::string own_file = setup.value.master_key_file.value_or("");
  move.reads_drives = setup.value.master_key_from_drives.value_or(false);
  move.reads_file = own_file == move.file || std::filesystem::equivalent(own_file, move.file, missing);
  if (move.reads_drives || move.reads_file) return {};
  return {Exit::refused,
          "the node gets its master key from " + (own_file.empty() ? "a variable, Vault or an operator" : own_file),
          {}};
}

bool has_key_named(const std::string& text, const std::string& name) {
  const auto keys = serve::parse_master_keys(text);
  return keys && fingerprint(keys->front()) == name;
}

Result<void> check_key_file(const KeyMove& move) {
  TRY(const std::string text, read_text_file(move.file.string(), 4 * KiB));
  if (has_key_named(text, move.key_name)) return {};
  return Error(Errc::invalid, fmt::format("{} does not hold this cluster's master key {}, and is left as it is",
                                          move.file.string(), move.key_name));
}

Result<void> check_place_of_key(const KeyMove& move) {
  std::error_code ignored;
  const std::filesystem::path folder = move.file.parent_path();
  const std::string path = std::filesystem::weakly_canonical(move.file, ignored).string();
  for (const std::string& drive : move.drives) {
    if (path.starts_with((std::filesystem::weakly_canonical(drive, ignored) / "").string())) {
      return Error(Errc::invalid, fmt::format("{} is on the drive {}; choose a file on another device", path, drive));
    }
  }
  const std::filesystem::path existing = std::filesystem::exists(folder, ignored) ? folder : folder.parent_path();
  if (!vanishes_before(existing.string(), {move.drives.begin(), move.drives.end()})) return {};
  return Error(Errc::invalid, path + " is on temporary storage, where the key would be lost; choose another file");
}

// Empty if the drive has no copy.
Result<std::string> key_on_drive(Disk& drive, const NodeKey& key) {
  TRY_OK(serve::check_readable({&drive}, serve::kMasterKeyFile));
  return serve::read_kept({&drive}, serve::kMasterKeyFile, key).value_or("");
}

Result<void> copy_key_from_drives(const KeyMove& move) {
  Error failure(Errc::not_found, "the drives on this machine do not have the master key; run this on the node itself");
  const auto all = serve::OpenedDrives::at({move.drives.begin(), move.drives.end()});
  for (const std::string& path : move.drives) {
    const auto drive = all ? PosixDisk::open_root(path) : all.error();
    const auto text = drive ? key_on_drive(**drive, all->key()) : Result<std::string>(drive.error());
    if (!text && text.error().cause().error_number == EACCES) {
      failure = Error(Errc::denied, fmt::format("you may not read {}; run this with sudo", path));
    }
    struct stat copy{};
    if (!text || !has_key_named(*text, move.key_name) || ::stat((path + "/" + serve::kMasterKeyFile).c_str(), &copy) != 0)
      continue;
    return create_secret_file(move.file, *text + "\n", FileOwner{copy.st_uid, copy.st_gid});
  }
  return failure;
}

Result<void> name_key_in_environment(const KeyMove& move, const std::filesystem::path& environment) {
  const auto text = read_text_file(environment.string(), 1 * MiB);
  if (!text && text.error().code != Errc::not_found) return text.error();
  const auto variables = serve::parse_environment_file(text ? *text : "");
  if (variables.contains(kKeyFileVariable) && std::prev(variables.upper_bound(kKeyFileVariable))->second == move.file) return {};
  const bool lacks_line_end = text && !text->empty() && !text->ends_with('\n');
  return append_to_secret_file(environment,
                               fmt::format("{}{}={}\n", lacks_line_end ? "\n" : "", kKeyFileVariable, move.file.string()));
}

// Returns what the operator does next.
Result<std::string> begin_key_move(const KeyMove& move, const std::string& config) {
  TRY_OK(check_place_of_key(move));
  if (std::error_code ignored; !std::filesystem::exists(move.file, ignored)) TRY_OK(copy_key_from_drives(move));
  TRY_OK(check_key_file(move));
  const std::string saved = fmt::format("{} holds the master key {}, which opens the data\n", move.file.string(), move.key_name);
  const std::string finish = "restart the node, and run this command again with --finish\n";
  if (config.empty()) return fmt::format("{}set {}={} for the node, {}", saved, kKeyFileVariable, move.file.string(), finish);
  const std::filesystem::path environment = std::filesystem::path(config).replace_filename("environment");
  TRY_OK(name_key_in_environment(move, environment));
  return fmt::format("{}{} is set in {}\n{}", saved, kKeyFileVariable, environment.string(), finish);
}

// Returns whether the drive had the key.
Result<bool> delete_key_from_drive(const KeyMove& move, const std::string& path) {
  TRY(const auto drive, PosixDisk::open_root(path));
  TRY(const std::string saved, read_text_file(move.file.string(), 4 * KiB));
  TRY(const auto keys, serve::parse_master_keys(saved));
  TRY(const auto all, serve::OpenedDrives::at({move.drives.begin(), move.drives.end()}, keys));
  TRY(const std::string text, key_on_drive(*drive, all.key()));
  if (!text.empty() && !has_key_named(text, move.key_name)) {
    return Error(Errc::conflict, fmt::format("{}/{} holds another key; delete it yourself if that is an earlier one", path,
                                             serve::kMasterKeyFile));
  }
  const auto removed = drive->remove(serve::kMasterKeyFile);
  if (!removed) return removed.error().code == Errc::not_found ? Result<bool>(false) : removed.error();
  TRY_OK(drive->sync_dir(""));
  return true;
}

int finish_key_move(Session& session, const KeyMove& move) {
  if (!move.reads_file) {
    return session.fail(Exit::refused,
                        "the node still gets its master key from the drives; run this without --finish, and restart it");
  }
  auto usable = check_place_of_key(move);
  if (usable) usable = check_key_file(move);
  if (!usable) return session.fail(Exit::refused, usable.error().message);
  int deleted = 0, code = static_cast<int>(Exit::ok);
  for (const std::string& path : move.drives) {
    const auto had_key = delete_key_from_drive(move, path);
    if (!had_key) code = session.fail(Exit::partial, had_key.error().message);
    if (had_key && *had_key) ++deleted;
  }
  if (code != static_cast<int>(Exit::ok)) return code;
  if (deleted == 0) return session.fail(Exit::no_change, "nothing was changed: no drive of this node has the master key");
  session.note("the master key is deleted from this node's drives. Traces may remain, so rotate it after the last node\n");
  return code;
}

}  // namespace

int cluster_move_master_key(Session& session, const std::string& file, const std::string& config, bool finishes) {
  std::error_code ignored;
  KeyMove move;
  move.file = std::filesystem::absolute(file, ignored).lexically_normal();
  if (const Answer surveyed = survey_key_move(session, move); surveyed.exit != Exit::ok) return session.fail(surveyed);
  if (finishes) return finish_key_move(session, move);
  if (move.reads_file) {
    const auto checked = check_key_file(move);
    if (!checked)
      return session.fail(Exit::refused, checked.error().message + ". Do not restart the node before you have restored the file");
    return session.fail(Exit::no_change, "nothing was changed: the node already gets its master key from " + move.file.string());
  }
  const auto next = begin_key_move(move, config);
  if (!next) return session.fail(Exit::refused, next.error().message);
  session.note(*next);
  return static_cast<int>(Exit::ok);
}

}  // namespace gabion::admin
