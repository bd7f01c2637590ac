#include "maintenance/backup/repository/shelf.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/async.h"
#include "common/encoding.h"
#include "maintenance/backup/repository/frames.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kGenerationDigits = 16;
constexpr std::size_t kHeadsTried = 8;

task<Result<Bytes>> open_frame(Executor blocking, SecretKey key, std::string name, std::uint64_t number, Bytes frame) {
  const auto work = [&] { return FrameKey(key, name).open(number, frame.view(), kTableFrameMax); };
  co_return co_await offload(blocking, work);
}

Error lost_race() { return {Errc::conflict, "another writer has changed this part of the repository meanwhile"}; }

// A cluster that was put back gives the number of a lost bucket to a new one. The points up to here stay those of the lost one.
void remember_former_bucket(Head& head, const BucketInfo& next) {
  const auto& points = head.intervals();
  auto& former = *head.mutable_former();
  while (!former.empty() && (points.empty() || former.begin()->last_scan() < points.begin()->scan()))
    former.erase(former.begin());
  if (points.empty() || head.info().bucket().created_us() == next.bucket().created_us()) return;
  FormerBucket& lost = *former.Add();
  *lost.mutable_info() = head.info();
  if (lost.info().deleted_us() == 0) lost.mutable_info()->set_deleted_us(points.rbegin()->to_us() + 1);
  lost.set_last_scan(head.scan());
  head.set_wants_scan(true);
}

}  // namespace

std::optional<std::uint64_t> generation_of(std::string_view name) {
  name = original_name(name);
  if (name.size() != kGenerationDigits + 1 + 2 * kNameBytes || name[kGenerationDigits] != '-') return std::nullopt;
  const auto inverted = hex_decode(name.substr(0, kGenerationDigits));
  if (!inverted || !hex_decode(name.substr(kGenerationDigits + 1))) return std::nullopt;
  return ~load_be64(inverted->data());
}

task<Result<std::vector<std::string>>> shelf_ids(Repository repository) {
  std::set<std::string> ids;
  for (const char* kind : {kHeads, kKeys}) {
    CO_TRY(const auto folders, co_await repository.target().list(kind, Target::kAll));
    for (const FileInfo& folder : folders) {
      // File managers leave files such as .DS_Store.
      const bool is_bucket = folder.name.find_first_not_of("0123456789abcdef-") == std::string::npos;
      if (is_bucket || folder.name == kConfigShelf || folder.name == kUsageShelf) ids.insert(folder.name);
    }
  }
  co_return std::vector<std::string>(ids.begin(), ids.end());
}

void end_intervals(Head& head, WallMicros last) {
  auto& intervals = *head.mutable_intervals();
  while (!intervals.empty() && intervals.rbegin()->from_us() > last) intervals.RemoveLast();
  if (!intervals.empty()) intervals.rbegin()->set_to_us(std::min<WallMicros>(intervals.rbegin()->to_us(), last));
}

task<Result<std::shared_ptr<Shelf>>> Shelf::load(Repository repository, std::string id) {
  auto shelf = std::make_shared<Shelf>(std::move(repository), std::move(id));
  CO_TRY(auto names, co_await shelf->newest_heads(1));
  if (names.empty()) {
    // Keys are made after the first head, which another writer may have stored just now.
    CO_TRY(const auto keys, co_await shelf->target().list(shelf->folder(kKeys), 1));
    if (keys.empty()) co_return shelf;
    CO_TRY(names, co_await shelf->newest_heads(1));
    if (names.empty()) shelf->problem_ = fmt::format("every file of {} is missing", shelf->folder(kHeads));
  }
  if (!names.empty()) shelf->newest_name_ = names.front();
  for (const std::string& name : names) {
    const auto plain = co_await read_either(shelf->target(), shelf->head_file(name));
    if (!plain && plain.error().code != Errc::corrupt) co_return plain.error();
    if (plain && shelf->head_.ParseFromArray(plain->data(), static_cast<int>(plain->size()))) {
      shelf->head_name_ = name;
      break;
    }
    shelf->head_.Clear();
    if (shelf->problem_.empty()) shelf->problem_ = plain ? name + " is malformed" : plain.error().message;
  }
  co_return shelf;
}

task<Result<std::shared_ptr<Shelf>>> Shelf::load_readable(Repository repository, std::string id) {
  CO_TRY(auto shelf, co_await load(std::move(repository), id));
  if (!shelf->exists()) co_return Error(Errc::not_found, fmt::format("the repository has nothing under the id {}", id));
  if (shelf->head_name_.empty()) co_return Error(Errc::corrupt, shelf->problem_);
  co_return shelf;
}

task<Result<std::shared_ptr<Shelf>>> Shelf::load_to_write(Repository repository, std::string id, BucketInfo info) {
  CO_TRY(auto shelf, co_await load(std::move(repository), std::move(id)));
  if (shelf->exists() && shelf->head_name_.empty()) co_return Error(Errc::corrupt, shelf->problem_);
  remember_former_bucket(shelf->head_, info);
  *shelf->head_.mutable_info() = std::move(info);
  shelf->head_.clear_purged_us();
  if (!shelf->exists()) CO_CHECK(co_await shelf->commit());
  CO_CHECK(co_await shelf->key_for(std::string()));
  co_return shelf;
}

SavedBucket Shelf::summary() const {
  SavedBucket bucket;
  bucket.id = id_;
  bucket.info = head_.info();
  bucket.points.assign(head_.intervals().begin(), head_.intervals().end());
  bucket.former.assign(head_.former().begin(), head_.former().end());
  bucket.committed_us = head_.committed_us();
  bucket.commit = head_name_;
  bucket.cursor = head_.cursor();
  bucket.purged_us = head_.purged_us();
  bucket.problem = problem_;
  bucket.wants_prune = head_.wants_prune() && !head_.wants_scan() && (head_.scan() == 0 || head_.scan_ended_us() != 0);
  return bucket;
}

Damage Shelf::damage(std::string problem) const {
  Damage found;
  found.bucket = head_.info().bucket().name();
  found.problem = std::move(problem);
  return found;
}

task<Result<std::vector<std::string>>> Shelf::newest_heads(std::size_t count) {
  for (std::size_t limit = 2 * kHeadsTried;; limit *= 16) {
    CO_TRY(const auto files, co_await target().list(folder(kHeads), limit));
    std::vector<std::string> names;
    for (const FileInfo& file : files) {
      const std::string_view name = original_name(file.name);
      if (generation_of(file.name) && (names.empty() || names.back() != name)) names.emplace_back(name);
    }
    if (names.size() >= count || files.size() < limit) co_return names;
  }
}

task<Result<void>> Shelf::commit() {
  std::string inverted;
  const std::uint64_t generation = generation_of(newest_name_).value_or(0) + 1;
  append_be64(inverted, ~generation);
  const std::string name =
      fmt::format("{}-{}", hex_encode(as_bytes(inverted)), hex_encode(as_bytes(random_bytes(*environment().rng, kNameBytes))));
  const std::string file = folder(kHeads) + "/" + name;
  const auto is_rival = [&](const std::string& other) { return other != name && (newest_name_.empty() || other < newest_name_); };

  CO_TRY(const auto before, co_await newest_heads(1));
  if (std::ranges::any_of(before, is_rival)) co_return lost_race();
  head_.set_committed_us(environment().clock->wall());
  const Bytes sealed = to_bytes(FrameKey(repository_.key(), file).seal(0, head_.SerializeAsString()));
  CO_CHECK(co_await put_twice(target(), file, sealed));

  // Of two writers that both passed the first check, at least one sees the other here.
  CO_TRY(const auto after, co_await newest_heads(2));
  if (std::ranges::any_of(after, is_rival)) {
    // The rival may have reported success, so this head must not win the tie. The first head stays, as keys may rely on it.
    if (generation > 1 && after.front() == name) {
      CO_CHECK(co_await target().remove(file));
      CO_CHECK(co_await target().remove(copy_name(file)));
    }
    co_return lost_race();
  }
  head_name_ = name;
  newest_name_ = name;
  problem_.clear();
  co_return Result<void>();
}

task<Result<std::uint32_t>> Shelf::key_for(std::string kms_key) {
  for (int i = 0; i < head_.keys_size(); ++i) {
    if (head_.keys(i).kms_key() == kms_key && !head_.keys(i).purged()) co_return static_cast<std::uint32_t>(i);
  }
  DataKey entry;
  entry.set_kms_key(std::move(kms_key));
  entry.set_file(random_bytes(*environment().rng, kNameBytes));
  const SecretKey secret = SecretKey::random(*environment().rng);
  const std::string file = path(kKeys, entry.file());
  const Bytes sealed = to_bytes(FrameKey(repository_.key(), file).seal(0, as_text(secret.view())));
  CO_CHECK(co_await put_twice(target(), file, sealed));
  const auto number = static_cast<std::uint32_t>(head_.keys_size());
  *head_.add_keys() = std::move(entry);
  const std::lock_guard lock(mutex_);
  keys_[number] = secret;
  co_return number;
}

bool Shelf::is_purged(std::uint32_t key) const {
  return key < static_cast<std::uint32_t>(head_.keys_size()) && head_.keys(static_cast<int>(key)).purged();
}

const DamagedPack* Shelf::damaged(const Piece& piece) const {
  const auto& packs = head_.damaged_packs();
  const auto found = std::ranges::lower_bound(packs, piece.pack(), {}, &DamagedPack::pack);
  return found != packs.end() && found->pack() == piece.pack() ? &*found : nullptr;
}

bool Shelf::is_damaged(const Stored& stored) const {
  return std::ranges::any_of(stored.pieces(), [this](const Piece& piece) { return damaged(piece) != nullptr; });
}

task<Result<SecretKey>> Shelf::key(std::uint32_t number) {
  if (number >= static_cast<std::uint32_t>(head_.keys_size())) co_return Error(Errc::corrupt, "its data key is not listed");
  if (is_purged(number)) co_return Error(Errc::corrupt, "its content was purged with its KMS key");
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = keys_.find(number); known != keys_.end()) co_return known->second;
  }
  CO_TRY(const Bytes raw, co_await read_either(target(), key_file(head_.keys(static_cast<int>(number)))));
  const auto secret = SecretKey::from_raw(raw.text());
  if (!secret) co_return Error(Errc::corrupt, "its data key is malformed");
  const std::lock_guard lock(mutex_);
  co_return keys_[number] = *secret;
}

std::string Shelf::folder(std::string_view kind) const { return fmt::format("{}/{}", kind, id_); }

std::string Shelf::path(std::string_view kind, std::string_view raw_name) const {
  return fmt::format("{}/{}/{}", kind, id_, hex_encode(as_bytes(raw_name)));
}

Twin Shelf::frame(const SecretKey& key, std::string name, std::uint64_t offset, std::size_t length) const {
  Twin twin;
  twin.name = name;
  twin.offset = offset;
  twin.length = length;
  twin.decode = [blocking = environment().blocking, key, name = std::move(name), offset](Bytes stored) {
    return open_frame(blocking, key, name, offset, std::move(stored));
  };
  return twin;
}

Twin Shelf::head_file(const std::string& name) const {
  return frame(repository_.key(), folder(kHeads) + "/" + name, 0, 64 * MiB);
}

Twin Shelf::key_file(const DataKey& key) const { return frame(repository_.key(), path(kKeys, key.file()), 0, kSmallFileMax); }

task<Result<Twin>> Shelf::table_frame(std::string file, std::uint32_t offset, std::uint32_t length) {
  CO_TRY(const SecretKey secret, co_await key(0));
  co_return frame(secret, path(kTables, file), offset, length);
}

}  // namespace gabion::repository
