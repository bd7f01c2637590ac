#include "maintenance/backup/repository/repository.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "common/async.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/for_each_index.h"
#include "maintenance/backup/repository/passphrases.h"
#include "maintenance/backup/repository/runs.h"
#include "maintenance/backup/repository/unlock.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kRootNamesMax = 32;
constexpr std::size_t kUnlockFilesMax = 64;
constexpr std::size_t kShelvesAtOnce = 16;

// What a fresh file system, a file manager or an interrupted create() leaves.
bool is_harmless(const FileInfo& file) {
  return file.name == "lost+found" || file.name == ".DS_Store" || file.name == kUnlockFolder ||
         file.name == copy_name(kFormatFile) + ".tmp";
}

// What the two format files say the repository's id is. One of them may be damaged.
task<Result<std::set<std::string>>> read_ids(Target& target) {
  std::set<std::string> ids;
  std::optional<Error> failure;
  for (const bool copy : {false, true}) {
    const auto file = co_await target.get(copy ? copy_name(kFormatFile) : kFormatFile, 0, kSmallFileMax);
    const auto id = file ? parse_format(file->text()) : Result<std::string>(file.error());
    if (id) {
      ids.insert(*id);
    } else if (id.error().code != Errc::not_found && id.error().code != Errc::corrupt) {
      failure = id.error();
    }
  }
  if (!ids.empty()) co_return ids;
  if (failure) co_return *failure;
  CO_TRY(const auto files, co_await target.list(std::string(), kRootNamesMax));
  const auto other = std::ranges::find_if_not(files, is_harmless);
  if (other == files.end()) co_return Error(Errc::not_found, "the location is empty: there is no backup repository");
  const auto has = [&](std::string_view name) { return std::ranges::find(files, name, &FileInfo::name) != files.end(); };
  if (has(kUnlockFolder) && has(kHeads))
    co_return Error(Errc::corrupt, "both format files of the repository are missing or damaged");
  co_return Error(Errc::invalid,
                  fmt::format("the location is not a backup repository, and not empty: it has \"{}\"", other->name));
}

std::string config_key(WallMicros time) {
  std::string key;
  append_be64(key, ~time);
  return key;
}

}  // namespace

std::string describe(const Damage& damage) {
  if (damage.key.empty()) return damage.bucket.empty() ? damage.problem : fmt::format("{}: {}", damage.bucket, damage.problem);
  return fmt::format("{}/{} (version {}): {}", damage.bucket, damage.key, damage.sequence, damage.problem);
}

std::vector<SavedBucket> with_former_buckets(std::vector<SavedBucket> buckets) {
  std::vector<SavedBucket> all;
  for (SavedBucket& bucket : buckets) {
    for (const FormerBucket& former : std::exchange(bucket.former, {})) {
      SavedBucket lost = bucket;
      lost.info = former.info();
      const auto is_later = [&](const Interval& point) { return point.scan() > former.last_scan(); };
      std::erase_if(lost.points, is_later);
      std::erase_if(bucket.points, std::not_fn(is_later));
      if (!lost.points.empty()) all.push_back(std::move(lost));
    }
    all.push_back(std::move(bucket));
  }
  return all;
}

bool is_usage_history(const metadata::Bucket& bucket) { return bucket.name() == "$usage"; }

std::string bucket_id(std::string_view cluster, std::uint64_t bucket) {
  return fmt::format("{}-{:x}", hex_encode(as_bytes(sha256(as_bytes(cluster)).substr(0, 8))), bucket);
}

task<Result<Repository>> Repository::create(Environment environment, std::shared_ptr<Target> target, std::string passphrase) {
  if (passphrase.empty()) co_return Error(Errc::invalid, "the passphrase is empty");
  const auto ids = co_await read_ids(*target);
  if (ids) co_return co_await open(std::move(environment), std::move(target), std::move(passphrase));
  if (ids.error().code != Errc::not_found) co_return ids.error();

  const SecretKey key = SecretKey::random(*environment.rng);
  const Repository unborn(environment, target, key);
  CO_TRY(UnlockFiles unlock, co_await make_unlock_file(unborn, passphrase));
  CO_CHECK(co_await set_unlock_files(unborn, std::move(unlock), std::set<std::string>()));
  // scrypt takes a while, and a format file must never replace that of another repository.
  const auto meanwhile = co_await read_ids(*target);
  if (meanwhile) co_return co_await open(std::move(environment), std::move(target), std::move(passphrase));
  if (meanwhile.error().code != Errc::not_found) co_return meanwhile.error();
  CO_CHECK(co_await put_twice(*target, kFormatFile, to_bytes(format_text(id_of_key(key)))));
  co_return co_await open_with_key(std::move(environment), std::move(target), key);
}

task<Result<Repository>> Repository::open(Environment environment, std::shared_ptr<Target> target, std::string passphrase) {
  CO_TRY(const auto ids, co_await read_ids(*target));
  CO_TRY(const auto files, co_await target->list(kUnlockFolder, kUnlockFilesMax));
  Error failure(Errc::corrupt, "the repository's unlock files are missing or damaged, so no passphrase opens it");
  std::set<std::string> tried;
  for (const FileInfo& file : files) {
    const std::string path = fmt::format("{}/{}", kUnlockFolder, file.name);
    const std::string name(original_name(path));
    if (tried.contains(name) || !hex_decode(original_name(file.name))) continue;
    const auto stored = co_await target->get(path, 0, kSmallFileMax);
    const auto unlock = stored ? parse_unlock(stored->text()) : Result<Unlock>(stored.error());
    if (!unlock && unlock.error().code == Errc::corrupt) continue;
    CO_CHECK(unlock);
    tried.insert(name);
    const auto derive = [&] { return unlock_key(*unlock, passphrase, name); };
    const auto key = co_await offload(environment.blocking, derive);
    if (key && ids.contains(id_of_key(*key))) co_return Repository(std::move(environment), std::move(target), *key);
    if (!key && key.error().code != Errc::denied) co_return key.error();
    failure = Error(Errc::denied, "wrong passphrase: it does not open this backup repository");
  }
  co_return failure;
}

task<Result<Repository>> Repository::open_with_key(Environment environment, std::shared_ptr<Target> target, SecretKey key) {
  CO_TRY(const auto ids, co_await read_ids(*target));
  if (!ids.contains(id_of_key(key))) co_return Error(Errc::denied, "the location has a different backup repository");
  co_return Repository(std::move(environment), std::move(target), key);
}

std::string Repository::id() const { return id_of_key(key_); }

task<Result<std::vector<SavedBucket>>> Repository::buckets() const {
  CO_TRY(auto found, co_await buckets_and_usage());
  std::erase_if(found, [](const SavedBucket& saved) { return saved.id == kUsageShelf; });
  co_return found;
}

task<Result<std::vector<SavedBucket>>> Repository::buckets_and_usage() const {
  CO_TRY(auto ids, co_await shelf_ids(*this));
  std::erase(ids, kConfigShelf);
  std::vector<SavedBucket> found(ids.size());
  const auto load = [&](std::size_t i) -> task<Result<void>> {
    CO_TRY(const auto shelf, co_await Shelf::load(*this, ids[i]));
    if (shelf->exists()) found[i] = shelf->summary();
    co_return Result<void>();
  };
  CO_CHECK(co_await for_each_index(ids.size(), kShelvesAtOnce, load));
  std::erase_if(found, [](const SavedBucket& saved) { return saved.id.empty(); });
  co_return found;
}

task<Result<SavedBucket>> Repository::bucket(std::string id) const {
  CO_TRY(const auto shelf, co_await Shelf::load(*this, id));
  if (!shelf->exists()) co_return Error(Errc::not_found, fmt::format("the repository has no bucket with the id {}", id));
  co_return shelf->summary();
}

task<Result<void>> Repository::put_config(WallMicros time, std::string content, WallMicros unknown_since) const {
  if (content.size() > kConfigMax) co_return Error(Errc::too_large, "a configuration snapshot has at most 128 MiB");
  CO_TRY(const auto shelf, co_await Shelf::load_to_write(*this, kConfigShelf, BucketInfo()));
  Sorter snapshots(*shelf, *shelf->head().mutable_catalogue(), Filters::none);
  std::vector<std::string> keys = {config_key(time)};
  {
    Cursor later(*shelf, shelf->head().catalogue(), Cursor::OnDamage::skip, Cursor::Caching::no);
    CO_CHECK(co_await later.seek(std::string(), std::string()));
    while (later.valid() && later.key() < keys.front()) {
      keys.emplace_back(later.key());
      CO_CHECK(co_await later.next());
    }
  }
  for (const std::string& key : keys) {
    snapshots.put(key, content);
    CO_CHECK(co_await snapshots.flush_if_full());
  }
  CO_CHECK(co_await snapshots.flush());
  end_intervals(shelf->head(), time - 1);
  if (unknown_since != 0 && unknown_since + 1 < time) {
    Interval& unknown = *shelf->head().add_intervals();
    unknown.set_from_us(unknown_since + 1);
    unknown.set_to_us(time - 1);
  }
  co_return co_await shelf->commit();
}

task<Result<SavedBucket>> Repository::config_head() const {
  CO_TRY(const auto shelf, co_await Shelf::load(*this, kConfigShelf));
  co_return shelf->summary();
}

task<Result<Config>> Repository::config(std::optional<WallMicros> at) const {
  const Error none(Errc::not_found, "the repository has no configuration snapshot");
  const auto shelf = co_await Shelf::load_readable(*this, kConfigShelf);
  if (!shelf) co_return shelf.error().code == Errc::not_found ? none : shelf.error();
  Cursor cursor(**shelf, (*shelf)->head().catalogue(), Cursor::OnDamage::skip, Cursor::Caching::no);
  CO_CHECK(co_await cursor.seek(at ? config_key(*at) : std::string(), std::string()));
  const bool wants_oldest = !cursor.valid();
  if (wants_oldest) CO_CHECK(co_await cursor.seek(std::string(), std::string()));
  std::optional<Config> found;
  while (cursor.valid()) {
    if (cursor.key().size() != sizeof(WallMicros)) co_return Error(Errc::corrupt, "a configuration snapshot has no time");
    found.emplace().time_us = ~load_be64(cursor.key().data());
    found->content = cursor.value();
    if (!wants_oldest) break;
    CO_CHECK(co_await cursor.next());
  }
  const auto holes = cursor.take_holes();
  std::string problem = holes.empty() ? (*shelf)->problem() : holes.front().problem;
  if (!found) co_return problem.empty() ? none : Error(Errc::corrupt, problem);
  found->problem = std::move(problem);
  for (const Interval& unknown : (*shelf)->head().intervals()) {
    if (at && unknown.from_us() <= *at && *at <= unknown.to_us()) found->unknown = unknown;
  }
  co_return *std::move(found);
}

}  // namespace gabion::repository
