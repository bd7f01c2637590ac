#include "maintenance/backup/backups.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "common/async.h"
#include "common/disk/disk.h"
#include "common/disk/mounts.h"
#include "common/ids.h"
#include "common/log.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::backup {
namespace {

constexpr std::string_view kNamedRecords = "backup/name/";
constexpr std::string_view kFormerRecords = "backup/former/";
constexpr std::string_view kRepositoryKeyPurpose = "gabion backup repository key";
constexpr const char* kTokenFile = "owner";
constexpr int kChangeAttempts = 20;

std::string named_record(std::string_view name, std::string_view kind) {
  return fmt::format("{}{}/{}", kNamedRecords, name, kind);
}

std::string purge_records(std::string_view repository) { return fmt::format("backup/purge/{}/", repository); }

std::string undeletion_records(std::string_view order) { return fmt::format("backup/undeletion/{}/", order); }

repository::S3Place s3_place_of(const Definition& definition) {
  const std::string& path = definition.remote_path();
  const std::size_t end = std::min(path.find('/'), path.size());
  repository::S3Place place;
  place.bucket = path.substr(0, end);
  place.prefix = path.substr(std::min(end + 1, path.size()));
  place.locks_for = lock_span(definition);
  place.as_of = definition.as_of_us();
  return place;
}

Error no_such_backup(std::string_view name) {
  return {Errc::not_found, fmt::format("there is no backup '{}'; see: gabion admin backup ls", name)};
}

// Its parent must exist, so that a mistyped path is noticed.
Result<void> make_repository_directory(const std::filesystem::path& directory) {
  std::error_code code;
  if (std::filesystem::is_directory(directory, code)) return {};
  TRY(const auto parent, PosixDisk::open_root(directory.parent_path().string()));
  TRY_OK(parent->make_dir(directory.filename().string()));
  return parent->sync_dir("");
}

task<Result<std::string>> read_repository_token(repository::Repository repository) {
  const auto stored = co_await repository.target().get(kTokenFile, 0, remotes::kTokenBytesMax);
  if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
  co_return stored ? std::string(stored->text()) : std::string();
}

// Whether a request to add a backup asks for exactly the one that exists.
bool is_repeated(const Definition& wanted, const Definition& existing) {
  const auto settings = [](const Definition& of) {
    return std::tuple(target_text(of), of.node(), of.tenant(), of.bucket(), of.keep(), of.lock_seconds(), of.has_read_days(),
                      of.read_days());
  };
  return !wanted.read_only() && !existing.read_only() && existing.removed_us() == 0 && settings(wanted) == settings(existing);
}

}  // namespace

bool covers(const Definition& definition, const metadata::Bucket& bucket) {
  if (repository::is_usage_history(bucket)) return definition.tenant().empty() && definition.bucket().empty();
  if (bucket.name().starts_with('$')) return false;
  if (!definition.bucket().empty() && bucket.name() != definition.bucket()) return false;
  return definition.tenant().empty() || bucket.owner() == definition.tenant();
}

std::string target_text(const Definition& definition) {
  return definition.remote().empty() ? definition.directory() : definition.remote() + "/" + definition.remote_path();
}

remotes::Place place_of(const Definition& definition) {
  const repository::S3Place at = s3_place_of(definition);
  remotes::Place out;
  out.name = "backup/" + definition.name();
  // By the repository, so that removing a backup and adding it again is no handover.
  out.folder = fmt::format("places/backup/{}/", definition.repository());
  out.use = "backup " + definition.name();
  out.directory = definition.directory();
  out.remote = definition.remote();
  out.bucket = at.bucket;
  out.prefix = at.prefix.empty() ? "" : at.prefix + "/";
  out.needs_owner = out.is_active = !definition.read_only();
  return out;
}

remotes::TokenFile token_file(const repository::Repository& repository) {
  return {[repository] { return read_repository_token(repository); },
          [repository](const std::string& token) { return repository.target().put(kTokenFile, Bytes::copy_of(token)); }};
}

WallMicros lock_span(const Definition& definition) {
  constexpr std::uint64_t kSlackMin = 3 * 86'400ULL;
  const std::uint64_t seconds = definition.lock_seconds();
  return seconds == 0 ? 0 : (seconds + std::max(kSlackMin, seconds / 4)) * 1'000'000;
}

std::uint32_t read_days(const Definition& definition) { return definition.has_read_days() ? definition.read_days() : 30; }

Backups::Backups(Needs needs) : needs_(std::move(needs)), records_(needs_.metadata.follower()) {}

task<Result<std::vector<Backup>>> Backups::list(Context ctx) {
  CO_TRY(const auto records, co_await records_.read<BackupRecord>(ctx, std::string(kNamedRecords)));
  std::vector<Backup> out;
  // The definition sorts before the other records of its name.
  for (const auto& stored : records) {
    const BackupRecord& record = stored.value;
    if (record.has_definition()) out.emplace_back().definition = record.definition();
    if (out.empty()) continue;
    Backup& backup = out.back();
    if (record.status().id() == backup.definition.id()) backup.status = record.status();
    if (record.drill().id() == backup.definition.id()) backup.drill = record.drill();
  }
  co_return out;
}

remotes::Places& Backups::places() const { return needs_.remotes.places(); }

task<Result<std::vector<remotes::Place>>> Backups::list_places(Context ctx) {
  CO_TRY(const auto all, co_await list(ctx));
  std::vector<remotes::Place> out;
  for (const Backup& backup : all) {
    if (backup.definition.removed_us() != 0) continue;
    // Only the worker's node may be able to reach the repository.
    out.emplace_back(place_of(backup.definition)).on_handover = [this, name = backup.definition.name()](Context of_handover) {
      return ask_to_flush(of_handover, name);
    };
  }
  co_return out;
}

task<Result<void>> Backups::ask_to_flush(Context ctx, std::string name) {
  CO_CHECK(co_await change(ctx, std::move(name), [](Definition& one) { one.set_flushes_wanted(one.flushes_wanted() + 1); }));
  co_return Result<void>();
}

task<Result<Backup>> Backups::find(Context ctx, std::string name) {
  CO_TRY(auto all, co_await list(ctx));
  for (Backup& backup : all) {
    if (backup.definition.name() == name && backup.definition.removed_us() == 0) co_return std::move(backup);
  }
  co_return no_such_backup(name);
}

task<Result<void>> Backups::remember_foreign(Context ctx, Definition definition) {
  const std::string key = std::string(kFormerRecords) + definition.repository();
  definition.set_read_only(true);
  BackupRecord record;
  *record.mutable_definition() = std::move(definition);
  const auto written = co_await records_.replace(ctx, key, 0, record.SerializeAsString());
  co_return written || written.error().code == Errc::conflict ? Result<void>() : written;
}

task<Result<std::vector<Definition>>> Backups::former(Context ctx) {
  CO_TRY(const auto records, co_await records_.read<BackupRecord>(ctx, std::string(kFormerRecords)));
  std::vector<Definition> out;
  out.reserve(records.size());
  for (const auto& stored : records) out.push_back(stored.value.definition());
  co_return out;
}

task<Result<std::shared_ptr<repository::Target>>> Backups::target_of(Context ctx, const Definition& definition,
                                                                     std::function<bool()> stopping) {
  std::shared_ptr<repository::Target> target;
  if (definition.remote().empty()) {
    auto open_root = [this, directory = definition.directory()] {
      auto opened = PosixDisk::open_root(directory);
      const bool is_temporary = opened && !temporary_file_system(directory).empty();
      const std::lock_guard lock(mutex_);
      std::erase(temporary_directories_, directory);
      if (is_temporary) temporary_directories_.push_back(directory);
      return opened;
    };
    const Executor threads = needs_.threads_of_directory(definition.directory());
    CO_TRY(std::shared_ptr<Disk> disk, co_await offload(threads, std::move(open_root)));
    target = repository::directory_target(std::move(disk), threads);
  } else {
    CO_TRY(auto client, co_await needs_.remotes.client(ctx, definition.remote()));
    if (stopping) client = s3client::with_stopping(std::move(client), std::move(stopping));
    target = repository::s3_target(std::move(client), s3_place_of(definition), needs_.clock, needs_.blocking);
  }
  co_return definition.read_only() ? repository::read_only_target(std::move(target)) : target;
}

std::vector<std::string> Backups::temporary_directories() const {
  const std::lock_guard lock(mutex_);
  return temporary_directories_;
}

task<Result<std::vector<std::string>>> Backups::probe(Context ctx, Definition definition) {
  constexpr WallMicros kProbeLock = 60'000'000;
  if (definition.read_only()) co_return std::vector<std::string>();
  if (definition.remote().empty()) {
    auto examine = [directory = definition.directory()]() -> Result<std::vector<std::string>> {
      TRY_OK(check_outlasts_service(directory));
      const std::string_view why = why_temporary(temporary_file_system(directory));
      return why.empty() ? std::vector<std::string>() : std::vector{fmt::format("{} is {}", directory, why)};
    };
    co_return co_await offload(needs_.threads_of_directory(definition.directory()), std::move(examine));
  }
  const remotes::Place place = place_of(definition);
  s3client::Probe trial;
  // In the one folder that a target without a repository may have.
  trial.object = s3client::ObjectName(place.bucket, fmt::format("{}unlock/probe-{:016x}", place.prefix, needs_.rng.next()));
  if (definition.lock_seconds() != 0) trial.locks_until = needs_.clock.wall() + kProbeLock;
  CO_TRY(auto notes, co_await places().admit(ctx, place, std::move(trial)));
  CO_TRY(const std::string tier, co_await places().tier_beside(ctx, place));
  if (!tier.empty())
    notes.push_back(fmt::format("{} is on the same server, so its objects would be lost with their backup", tier));
  co_return notes;
}

task<Result<repository::Repository>> Backups::open(Context ctx, Definition definition, std::function<bool()> stopping) {
  CO_TRY(const SecretKey key, unwrap_key(needs_.master, definition.sealed_key(), kRepositoryKeyPurpose));
  auto target = co_await target_of(ctx, definition, std::move(stopping));
  Error error;
  if (target) {
    repository::Environment environment(needs_.clock, needs_.rng, needs_.blocking);
    environment.tuning.pack_bytes = needs_.pack_bytes;
    auto opened = co_await repository::Repository::open_with_key(environment, *std::move(target), key);
    if (opened) co_return opened;
    error = opened.error();
  } else {
    error = target.error();
  }
  if (error.code != Errc::not_found) co_return error.within(target_text(definition));
  co_return error
      .within(fmt::format("the repository is missing from {}{}", target_text(definition),
                          definition.remote().empty() ? " (is it mounted?)" : ""))
      .as(Errc::unavailable);
}

task<Result<repository::Repository>> Backups::open_as_owner(Context ctx, Definition definition, std::function<bool()> stopping) {
  if (definition.read_only()) co_return Error(Errc::denied, "an attached repository is only read");
  CO_TRY(repository::Repository repository, co_await open(ctx, definition, std::move(stopping)));
  ctx.deadline = needs_.clock.now() + kTokenTime;
  CO_TRY(const auto standing, co_await places().ownership().check(ctx, place_of(definition), token_file(repository)));
  if (standing.token != remotes::Standing::Token::foreign || standing.was_handed_over) co_return repository;
  co_return Error(Errc::conflict,
                  "another copy of this cluster has written to the repository; try again after: gabion admin backup now " +
                      definition.name());
}

task<Result<void>> Backups::check_unused(Context ctx, const Definition& definition) {
  CO_TRY(const auto all, co_await list(ctx));
  const std::string target = target_text(definition) + "/";
  for (const Backup& backup : all) {
    const Definition& other = backup.definition;
    if (other.id() == definition.id()) continue;
    const std::string_view leaving = other.removed_us() != 0 ? ", and is still being removed" : "";
    if (other.name() == definition.name()) {
      co_return Error(Errc::already_exists, fmt::format("a backup '{}' exists{}", other.name(), leaving));
    }
    if (definition.read_only() || other.read_only()) continue;
    const std::string used = target_text(other) + "/";
    const bool apart = other.node() != 0 && definition.node() != 0 && other.node() != definition.node() && other.remote().empty();
    if (other.repository() == definition.repository() || (!apart && (used.starts_with(target) || target.starts_with(used)))) {
      co_return Error(Errc::conflict, fmt::format("the backup '{}' uses {}{}", other.name(), target_text(other), leaving));
    }
  }
  co_return Result<void>();
}

task<Result<void>> Backups::check_moved(Context ctx, Definition definition) {
  CO_CHECK(co_await check_unused(ctx, definition));
  const auto opened = co_await open(ctx, std::move(definition));
  if (opened) co_return Result<void>();
  co_return opened.error().followed_by("; move or copy the repository there first").as(Errc::conflict);
}

// Prunes and receipts rely on a repository having one cluster and one scope.
task<Result<void>> Backups::adopt(Context ctx, Definition& definition, const repository::Repository& repository) {
  CO_TRY(const auto earlier, co_await former(ctx));
  for (const Definition& old : earlier) {
    if (old.repository() != definition.repository() || old.read_only()) continue;
    if (old.tenant() != definition.tenant() || old.bucket() != definition.bucket()) {
      co_return Error(Errc::conflict,
                      "this repository was made for another scope; give the same --tenant and --bucket, or use "
                      "an empty target");
    }
    definition.set_since_us(old.since_us());
    *definition.mutable_retired_unlocks() = old.retired_unlocks();
    co_return Result<void>();
  }
  const auto config = co_await repository.config(std::nullopt);
  if (!config && config.error().code == Errc::not_found) co_return Result<void>();
  if (!config) co_return config.error();
  co_return Error(Errc::conflict,
                  "this repository holds a backup of another cluster; keep it for restores, and use an empty "
                  "target for this cluster");
}

task<Result<Definition>> Backups::add(Context ctx, Definition definition, std::string passphrase) {
  const repository::Environment environment(needs_.clock, needs_.rng, needs_.blocking);
  if (const auto existing = co_await find(ctx, definition.name()); existing && is_repeated(definition, existing->definition)) {
    CO_TRY(auto target, co_await target_of(ctx, definition, nullptr));
    const auto opened = co_await repository::Repository::open(environment, std::move(target), std::move(passphrase));
    if (opened && opened->id() == existing->definition.repository()) co_return existing->definition;
    const std::string why = opened ? "its target holds another repository" : opened.error().message;
    co_return Error(Errc::already_exists, fmt::format("a backup '{}' exists; {}", definition.name(), why));
  }
  CO_CHECK(co_await check_unused(ctx, definition));
  const bool writes = !definition.read_only();
  if (definition.remote().empty() && writes) {
    auto make = [directory = definition.directory()] { return make_repository_directory(directory); };
    CO_CHECK(co_await offload(needs_.threads_of_directory(definition.directory()), std::move(make)));
  }
  CO_TRY(auto target, co_await target_of(ctx, definition, nullptr));
  const auto begin = writes ? &repository::Repository::create : &repository::Repository::open;
  CO_TRY(const auto repository, co_await begin(environment, std::move(target), std::move(passphrase)));
  definition.set_id(Id<struct BackupTag>::random(needs_.rng).to_hex());
  definition.set_created_us(needs_.clock.wall());
  definition.set_since_us(writes ? definition.created_us() : 0);
  definition.set_repository(repository.id());
  CO_CHECK(co_await check_unused(ctx, definition));
  if (writes) {
    CO_CHECK(co_await adopt(ctx, definition, repository));
    CO_TRY(const repository::UnlockFiles files, co_await repository::read_unlock_files(repository));
    remember_unlock_files(repository, files, definition);
    // The passphrase that was just given must go on working.
    auto& retired = *definition.mutable_retired_unlocks();
    retired.erase(std::remove_if(retired.begin(), retired.end(), [&](const std::string& name) { return files.contains(name); }),
                  retired.end());
  }
  definition.set_sealed_key(wrap_key(needs_.master, repository.key(), kRepositoryKeyPurpose, needs_.rng));
  BackupRecord record;
  *record.mutable_definition() = definition;
  CO_CHECK(co_await records_.replace(ctx, named_record(definition.name(), "definition"), 0, record.SerializeAsString()));
  if (writes) CO_CHECK(co_await erase_under(ctx, std::string(kFormerRecords) + definition.repository()));
  co_return definition;
}

task<Result<Definition>> Backups::change(Context ctx, std::string name, Edit edit) {
  const std::string key = named_record(name, "definition");
  for (int attempt = 1;; ++attempt) {
    CO_TRY(auto found, co_await records_.read<BackupRecord>(ctx, key));
    if (found.empty()) co_return no_such_backup(name);
    BackupRecord& record = found.front().value;
    const std::string before = record.SerializeAsString();
    edit(*record.mutable_definition());
    if (record.SerializeAsString() == before) co_return record.definition();
    const auto replaced = co_await records_.replace(ctx, key, found.front().revision, record.SerializeAsString());
    if (replaced) co_return record.definition();
    if (replaced.error().code != Errc::conflict || attempt == kChangeAttempts) co_return replaced.error();
  }
}

task<Result<std::uint64_t>> Backups::ask_to_verify(Context ctx, std::string name, double read_share, bool accepts_loss) {
  CO_TRY(const Backup found, co_await find(ctx, name));
  const Edit ask = [&](Definition& one) {
    // One verification may answer several requests, and must read as much as each has asked for.
    const bool pending = one.verifies_wanted() > found.status.verify().number();
    one.set_read_share(std::max(read_share, pending ? one.read_share() : 0));
    one.set_verifies_wanted(one.verifies_wanted() + 1);
    if (accepts_loss) one.set_loss_accepted(one.verifies_wanted());
  };
  CO_TRY(const Definition changed, co_await change(ctx, name, ask));
  co_return changed.verifies_wanted();
}

// The last key goes first, so that a definition outlives the other records of its name.
task<Result<void>> Backups::erase_under(Context ctx, std::string prefix) {
  CO_TRY(const auto found, co_await records_.read<BackupRecord>(ctx, std::move(prefix)));
  for (auto stored = found.rbegin(); stored != found.rend(); ++stored) {
    CO_CHECK(co_await records_.erase(ctx, stored->key, stored->revision));
  }
  co_return Result<void>();
}

task<Result<void>> Backups::erase(Context ctx, Definition definition) {
  BackupRecord record;
  *record.mutable_definition() = definition;
  record.mutable_definition()->clear_sealed_key();
  record.mutable_definition()->clear_unlock_files();
  if (!definition.read_only()) {
    CO_CHECK(co_await records_.write(ctx, std::string(kFormerRecords) + definition.repository(), record.SerializeAsString()));
  }
  co_return co_await erase_under(ctx, named_record(definition.name(), ""));
}

task<Result<void>> Backups::reseal(Context ctx) {
  CO_TRY(const auto all, co_await list(ctx));
  for (const Backup& backup : all) {
    Result<bool> resealed = false;
    const Edit edit = [&](Definition& definition) {
      resealed = wrap_anew(needs_.master, *definition.mutable_sealed_key(), kRepositoryKeyPurpose, needs_.rng);
    };
    const auto changed = co_await change(ctx, backup.definition.name(), edit);
    if (!changed && changed.error().code != Errc::not_found) co_return changed.error();
    // It was of no use before either, and must not stop the rotation.
    if (!resealed) LOG(warn, "backup", "no master key opens a repository key", field("backup", backup.definition.name()));
  }
  co_return Result<void>();
}

task<Result<void>> Backups::write_status(Context ctx, std::string name, Status status) {
  BackupRecord record;
  *record.mutable_status() = std::move(status);
  co_return co_await records_.write(ctx, named_record(name, "status"), record.SerializeAsString());
}

task<Result<void>> Backups::write_drill(Context ctx, std::string name, DrillStatus drill) {
  BackupRecord record;
  *record.mutable_drill() = std::move(drill);
  co_return co_await records_.write(ctx, named_record(name, "drill"), record.SerializeAsString());
}

task<Result<std::vector<Outcome>>> Backups::outcomes_under(Context ctx, std::string prefix) {
  CO_TRY(auto records, co_await records_.read<Outcome>(ctx, std::move(prefix)));
  std::vector<Outcome> out;
  out.reserve(records.size());
  for (auto& stored : records) out.push_back(std::move(stored.value));
  co_return out;
}

task<Result<std::vector<Outcome>>> Backups::purges(Context ctx, std::string repository) {
  return outcomes_under(ctx, purge_records(repository));
}

task<Result<std::vector<Outcome>>> Backups::undeletions(Context ctx, std::string order) {
  return outcomes_under(ctx, undeletion_records(order));
}

task<Result<void>> Backups::write_undeletion(Context ctx, Outcome undeletion) {
  std::string key = undeletion_records(undeletion.order()) + std::to_string(undeletion.number());
  co_return co_await records_.write(ctx, std::move(key), undeletion.SerializeAsString());
}

task<Result<void>> Backups::write_purge(Context ctx, std::string repository, Outcome purge) {
  co_return co_await records_.write(ctx, purge_records(repository) + purge.order(), purge.SerializeAsString());
}

}  // namespace gabion::backup
