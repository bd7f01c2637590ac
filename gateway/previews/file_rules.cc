#include "gateway/previews/file_rules.h"

#include <fcntl.h>
#include <linux/landlock.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

namespace gabion::gateway::previews {
namespace {

constexpr const char* kSystemFolders[] = {"/usr/lib",
                                          "/usr/lib64",
                                          "/lib",
                                          "/lib64",
                                          "/usr/share",
                                          "/usr/local/share/fonts",
                                          "/etc/fonts",
                                          "/var/cache/fontconfig",
                                          "/etc/libreoffice",
                                          "/var/lib/libreoffice",
                                          "/var/spool/libreoffice"};
constexpr const char* kSystemFiles[] = {"/etc/ld.so.cache", "/etc/ld-musl-x86_64.path", "/etc/ld-musl-aarch64.path",
                                        "/dev/urandom"};

// All rights of Landlock's first version. The system call filter denies what later versions have added.
constexpr std::uint64_t kFirstRights = (LANDLOCK_ACCESS_FS_MAKE_SYM << 1) - 1;
constexpr std::uint64_t kRunRights = LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_EXECUTE;
constexpr std::uint64_t kScratchRights =
    LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_MAKE_REG |
    LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_REMOVE_DIR;

Result<void> allow_if_present(const Descriptor& rules, const char* path, std::uint64_t rights) {
  const auto place = Descriptor::adopt(::open(path, O_PATH | O_CLOEXEC), path);
  if (!place) return place.error().code == Errc::not_found ? Result<void>() : place.error();
  const landlock_path_beneath_attr rule{rights, place->number()};
  if (::syscall(SYS_landlock_add_rule, rules.number(), LANDLOCK_RULE_PATH_BENEATH, &rule, 0) == 0) return {};
  return errno_error(errno, "landlock_add_rule", path);
}

std::string resolved_with_slash(const std::string& path) {
  std::error_code ignored;
  return (std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored) / "").string();
}

}  // namespace

Result<long> landlock_version() {
  const long version = ::syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION);
  if (version > 0) return version;
  return errno_error(errno, "Landlock is not available")
      .followed_by(
          "; use Linux 5.13 or later with Landlock enabled, and allow the landlock_* system calls in the unit or container")
      .as(Errc::denied);
}

bool is_readable_in_sandbox(const std::string& path) {
  const std::string resolved = resolved_with_slash(path);
  return std::ranges::any_of(kSystemFolders, [&](const char* folder) {
    const std::string prefix = resolved_with_slash(folder);
    return !prefix.empty() && resolved.starts_with(prefix);
  });
}

Result<Descriptor> make_file_rules(const std::string& program, const std::vector<std::string>& readable,
                                   const std::string& scratch) {
  TRY(const long version, landlock_version());
  const std::uint64_t moving = version >= 2 ? LANDLOCK_ACCESS_FS_REFER : 0;  // between folders
  landlock_ruleset_attr handled{};
  handled.handled_access_fs = kFirstRights | moving;
  const long created = ::syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
  TRY(Descriptor rules, Descriptor::adopt(created, "landlock_create_ruleset"));
  for (const char* folder : kSystemFolders) TRY_OK(allow_if_present(rules, folder, kRunRights | LANDLOCK_ACCESS_FS_READ_DIR));
  for (const char* file : kSystemFiles) TRY_OK(allow_if_present(rules, file, LANDLOCK_ACCESS_FS_READ_FILE));
  for (const std::string& file : readable) TRY_OK(allow_if_present(rules, file.c_str(), LANDLOCK_ACCESS_FS_READ_FILE));
  TRY_OK(allow_if_present(rules, program.c_str(), kRunRights));
  if (!scratch.empty()) TRY_OK(allow_if_present(rules, scratch.c_str(), kScratchRights | moving));
  return rules;
}

}  // namespace gabion::gateway::previews
