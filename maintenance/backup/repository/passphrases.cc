#include "maintenance/backup/repository/passphrases.h"

#include <fmt/format.h>

#include "common/async.h"
#include "common/encoding.h"
#include "maintenance/backup/repository/shelf.h"
#include "maintenance/backup/repository/unlock.h"

namespace gabion::repository {
namespace {

std::string unlock_path(std::string_view name) { return fmt::format("{}/{}", kUnlockFolder, name); }

}  // namespace

task<Result<UnlockFiles>> read_unlock_files(Repository repository) {
  CO_TRY(const auto files, co_await repository.target().list(kUnlockFolder, Target::kAll));
  UnlockFiles found;
  for (const FileInfo& file : files) {
    const std::string name(original_name(file.name));
    if (found.contains(name) || !hex_decode(name)) continue;
    const auto stored = co_await repository.target().get(unlock_path(file.name), 0, kSmallFileMax);
    if (!stored && stored.error().code != Errc::corrupt) co_return stored.error();
    if (stored && parse_unlock(stored->text())) found.emplace(name, stored->text());
  }
  co_return found;
}

task<Result<UnlockFiles>> make_unlock_file(Repository repository, std::string passphrase) {
  const Environment& environment = repository.environment();
  const std::string name = hex_encode(as_bytes(random_bytes(*environment.rng, kNameBytes)));
  const auto make = [&] {
    return make_unlock(repository.key(), passphrase, unlock_path(name), environment.tuning.scrypt_log2_n, *environment.rng);
  };
  UnlockFiles made;
  CO_TRY(made[name], co_await offload(environment.blocking, make));
  co_return made;
}

task<Result<void>> set_unlock_files(Repository repository, UnlockFiles wanted, std::set<std::string> retired) {
  CO_TRY(const UnlockFiles there, co_await read_unlock_files(repository));
  for (const auto& [name, content] : wanted) {
    if (!there.contains(name)) CO_CHECK(co_await put_twice(repository.target(), unlock_path(name), to_bytes(content)));
  }
  if (retired.empty() || wanted.empty()) co_return Result<void>();
  CO_TRY(const auto files, co_await repository.target().list(kUnlockFolder, Target::kAll));
  for (const FileInfo& file : files) {
    if (!retired.contains(std::string(original_name(file.name)))) continue;
    CO_CHECK(co_await repository.target().remove(unlock_path(file.name)));
  }
  co_return Result<void>();
}

}  // namespace gabion::repository
