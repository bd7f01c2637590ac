#include "maintenance/backup/repository/latest.h"

#include <fmt/format.h>

#include <vector>

#include "common/for_each_index.h"
#include "maintenance/backup/repository/shelf.h"

namespace gabion::repository {
namespace {

constexpr const char* kLatestFile = "latest";
constexpr std::size_t kLatestBytesMax = 16 * MiB;
constexpr std::size_t kHeadsListedAtOnce = 16;

task<Result<Latest>> read_latest(Repository repository) {
  const auto stored = co_await repository.target().get(kLatestFile, 0, kLatestBytesMax);
  if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
  Latest latest;
  if (!stored || !latest.ParseFromString(std::string(as_text(stored->view())))) latest.Clear();
  co_return latest;
}

}  // namespace

task<Result<std::vector<Latest::Behind>>> read_behind(Repository repository) {
  CO_TRY(const Latest latest, co_await read_latest(std::move(repository)));
  co_return std::vector<Latest::Behind>(latest.behind().begin(), latest.behind().end());
}

task<Result<void>> write_latest(Repository repository, Commits commits, std::vector<Latest::Behind> behind) {
  Latest latest;
  latest.mutable_behind()->Assign(behind.begin(), behind.end());
  for (const auto& [id, commit] : commits) {
    Latest::Part& part = *latest.add_parts();
    part.set_id(id);
    part.set_generation(generation_of(commit).value_or(0));
  }
  co_return co_await repository.target().put(kLatestFile, Bytes::copy_of(latest.SerializeAsString()));
}

task<Result<std::map<std::string, std::string>>> find_lost_commits(Repository repository) {
  std::map<std::string, std::string> lost;
  CO_TRY(const Latest latest, co_await read_latest(repository));
  const auto check = [&](std::size_t i) -> task<Result<void>> {
    const Latest::Part& part = latest.parts(static_cast<int>(i));
    // The file is not authenticated, and the id becomes a path.
    const bool is_bucket = part.id().find_first_not_of("0123456789abcdef-") == std::string::npos;
    if (!is_bucket && part.id() != kConfigShelf && part.id() != kUsageShelf) co_return Result<void>();
    CO_TRY(const auto shelf, co_await Shelf::load(repository, part.id()));
    if (shelf->problem().empty() && generation_of(shelf->head_name()).value_or(0) < part.generation()) {
      lost[part.id()] = fmt::format("the newest files of {} are missing, and with them its last changes", shelf->folder(kHeads));
    }
    co_return Result<void>();
  };
  CO_CHECK(co_await for_each_index(static_cast<std::size_t>(latest.parts_size()), kHeadsListedAtOnce, check));
  co_return lost;
}

}  // namespace gabion::repository
