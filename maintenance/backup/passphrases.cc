#include "maintenance/backup/passphrases.h"

#include <fmt/format.h>

namespace gabion::backup {
namespace {

constexpr std::string_view kUnlockPurpose = "gabion backup unlock file";
constexpr std::size_t kPassphrasesMax = 16;  // each costs a reader one scrypt
constexpr int kRetiredMax = 256;

}  // namespace

void remember_unlock_files(const repository::Repository& repository, const repository::UnlockFiles& files,
                           Definition& definition) {
  for (const auto& [name, content] : files) {
    UnlockFile& file = *definition.add_unlock_files();
    file.set_name(name);
    file.set_content(wrap(repository.key(), as_bytes(content), kUnlockPurpose, *repository.environment().rng));
  }
}

std::set<std::string> retired_unlock_files(const Definition& definition) {
  return {definition.retired_unlocks().begin(), definition.retired_unlocks().end()};
}

task<Result<void>> apply_unlock_files(repository::Repository repository, Definition definition) {
  if (definition.unlock_files().empty()) co_return Result<void>();
  repository::UnlockFiles wanted;
  for (const UnlockFile& file : definition.unlock_files()) {
    CO_TRY(wanted[file.name()], unwrap(repository.key(), file.content(), kUnlockPurpose));
  }
  co_return co_await repository::set_unlock_files(std::move(repository), std::move(wanted), retired_unlock_files(definition));
}

task<Result<Definition>> set_passphrase(Context ctx, Backups& backups, Definition definition, std::string passphrase,
                                        OldPassphrases old) {
  CO_TRY(const repository::Repository repository, co_await backups.open_as_owner(ctx, definition));
  CO_TRY(const repository::UnlockFiles present, co_await repository::read_unlock_files(repository));
  if (old == OldPassphrases::keep && present.size() >= kPassphrasesMax) {
    co_return Error(Errc::too_large, fmt::format("a repository has at most {} passphrases", kPassphrasesMax));
  }
  CO_TRY(const repository::UnlockFiles made, co_await repository::make_unlock_file(repository, std::move(passphrase)));
  CO_CHECK(co_await repository::set_unlock_files(repository, made, std::set<std::string>()));
  const Backups::Edit edit = [&](Definition& one) {
    if (old == OldPassphrases::retire) {
      std::set<std::string> names;
      for (const auto& [name, content] : present) names.insert(name);
      for (const UnlockFile& file : one.unlock_files()) names.insert(file.name());
      auto& retired = *one.mutable_retired_unlocks();
      for (const std::string& name : retired) names.erase(name);
      retired.Add(names.begin(), names.end());
      if (retired.size() > kRetiredMax) retired.DeleteSubrange(0, retired.size() - kRetiredMax);
      one.clear_unlock_files();
    }
    remember_unlock_files(repository, made, one);
  };
  CO_TRY(definition, co_await backups.change(ctx, definition.name(), edit));
  const auto applied = co_await apply_unlock_files(repository, definition);
  if (applied) co_return definition;
  co_return applied.error()
      .within("the new passphrase works, but so does the old one until the backup can remove its file")
      .as(Errc::conflict);
}

}  // namespace gabion::backup
