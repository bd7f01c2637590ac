#include "maintenance/backup/repository/locks.h"

#include <vector>

#include "common/for_each_index.h"
#include "maintenance/backup/repository/sweep.h"
#include "maintenance/backup/repository/unlock.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kLocksAtOnce = 16;

task<Result<std::vector<std::string>>> needed_files(Repository repository, std::string id) {
  CO_TRY(const auto shelf, co_await Shelf::load(std::move(repository), std::move(id)));
  CO_TRY(const auto unused, co_await read_unused(*shelf));
  std::vector<std::string> paths;
  for (const char* kind : {kKeys, kTables, kPacks}) {
    CO_TRY(const auto files, co_await shelf->target().list(shelf->folder(kind), Target::kAll));
    for (const FileInfo& file : files) {
      std::string path = shelf->folder(kind) + "/" + file.name;
      if (!unused.contains(path)) paths.push_back(std::move(path));
    }
  }
  if (shelf->head_name().empty()) co_return paths;
  paths.push_back(shelf->head_file(shelf->head_name()).name);
  paths.push_back(copy_name(paths.back()));
  co_return paths;
}

task<Result<void>> lock_files(Target& target, const std::vector<std::string>& paths, WallMicros until, const Pace& pace) {
  const auto lock_one = [&](std::size_t i) -> task<Result<void>> {
    CO_CHECK(co_await pace_by(pace, 0));
    const auto locked = co_await target.lock(paths[i], until);
    // A verification reports what is missing.
    co_return !locked && locked.error().code == Errc::not_found ? Result<void>() : locked;
  };
  co_return co_await for_each_index(paths.size(), kLocksAtOnce, lock_one);
}

}  // namespace

task<Result<std::uint64_t>> extend_locks(Repository repository, WallMicros until, std::set<std::string> retired, Pace pace) {
  std::vector<std::string> paths(1, copy_name(kFormatFile));
  CO_TRY(const auto unlocks, co_await repository.target().list(kUnlockFolder, Target::kAll));
  for (const FileInfo& file : unlocks) {
    if (!retired.contains(std::string(original_name(file.name)))) paths.push_back(std::string(kUnlockFolder) + "/" + file.name);
  }
  CO_CHECK(co_await lock_files(repository.target(), paths, until, pace));
  std::uint64_t count = paths.size();
  CO_TRY(const auto ids, co_await shelf_ids(repository));
  for (const std::string& id : ids) {
    CO_TRY(paths, co_await needed_files(repository, id));
    CO_CHECK(co_await lock_files(repository.target(), paths, until, pace));
    count += paths.size();
  }
  // The last, as its lock stands for those of all files.
  CO_CHECK(co_await lock_files(repository.target(), std::vector<std::string>(1, kFormatFile), until, pace));
  co_return count + 1;
}

task<Result<WallMicros>> locks_last_until(Repository repository) {
  co_return co_await repository.target().locked_until(kFormatFile);
}

}  // namespace gabion::repository
