#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "common/crypto/crc.h"
#include "common/encoding.h"
#include "maintenance/backup/repository/catalogue.h"
#include "maintenance/backup/repository/pack_listing.h"
#include "maintenance/backup/repository/packs.h"
#include "maintenance/backup/repository/sweep.h"
#include "maintenance/backup/repository/unlock.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kSampledRows = 1000;
constexpr std::size_t kNamedFoldersMax = 1'000'000;
constexpr std::size_t kPathDepthMax = 1024;

task<Result<Bytes>> decode_format(std::string id, Bytes stored) {
  if (stored.text() != format_text(id)) co_return Error(Errc::corrupt, "it does not describe this repository");
  co_return stored;
}

task<Result<Bytes>> decode_unlock(Bytes stored) {
  CO_CHECK(parse_unlock(stored.text()));
  co_return stored;
}

class Verifier {
 public:
  Verifier(Repository repository, VerifyOptions options, Pace pace)
      : repository_(std::move(repository)), options_(std::move(options)), pace_(std::move(pace)) {}

  task<Result<Verified>> run() {
    std::vector<std::string> ids(1, options_.bucket_id);
    if (options_.bucket_id.empty()) {
      CO_CHECK(co_await check_root());
      CO_TRY(ids, co_await shelf_ids(repository_));
    }
    for (const std::string& id : ids) {
      CO_TRY(shelf_, co_await Shelf::load(repository_, id));
      if (!shelf_->exists() && !options_.bucket_id.empty()) {
        co_return Error(Errc::not_found, fmt::format("the repository has no bucket with the id {}", id));
      }
      id_ = id;
      if (!shelf_->problem().empty()) {
        report_file(shelf_->problem());
        harm().lacks_rows = true;
        harm().is_unusable = shelf_->head_name().empty();
      }
      if (shelf_->head_name().empty()) continue;
      CO_CHECK(co_await check_files());
      if (id == kConfigShelf || shelf_->head().purged_us() != 0) continue;
      // The totals describe the users' data, so that they can be compared with it.
      auto totals = std::tie(verified_.buckets, verified_.versions, verified_.read_versions, verified_.read_bytes);
      const std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t> before = totals;
      ++verified_.buckets;
      CO_CHECK(co_await check_rows());
      if (id == kUsageShelf) totals = before;
    }
    co_return std::move(verified_);
  }

 private:
  Harm& harm() { return verified_.harm[id_]; }

  void report(Damage damage) {
    if (shelf_) harm();
    if (options_.report) options_.report(damage);
    if (++verified_.damaged <= Verified::kListedMax) verified_.damage.push_back(std::move(damage));
  }

  void report_file(std::string problem) {
    if (!reported_.insert(problem).second) return;
    Damage damage = shelf_ ? shelf_->damage(std::string()) : Damage();
    damage.problem = std::move(problem);
    report(std::move(damage));
  }

  // `last_written`: no other file vouches for this one, so its copy alone may be an interrupted write. Gives the number of good
  // copies.
  task<Result<int>> check_twin(Twin twin, bool last_written) {
    const auto original = co_await read_one(repository_.target(), twin, false);
    const auto copy = co_await read_one(repository_.target(), twin, true);
    int good = 2;
    for (const Result<Bytes>* one : {&original, &copy}) {
      if (*one) continue;
      if (one->error().code != Errc::corrupt) co_return one->error();
      if (last_written && copy && one->error().cause().error_number == ENOENT) continue;
      --good;
      report_file(one->error().message + (original || copy ? "; its other copy is readable" : ""));
    }
    CO_CHECK(co_await pace_by(pace_, 2 * (original ? original->size() : 0)));
    co_return good;
  }

  // For a twin that is a whole file. False: both copies are lost.
  task<Result<bool>> check_small_file(Twin twin, bool last_written) {
    CO_TRY(const int good, co_await check_twin(twin, last_written));
    if (good != 1 || !options_.repairs) co_return good != 0;
    for (const bool copy : {false, true}) {
      const auto stored = co_await repository_.target().get(copy ? copy_name(twin.name) : twin.name, 0, twin.length);
      if (!stored) continue;
      const auto decoded = co_await twin.decode(*stored);
      if (!decoded) continue;
      const auto written = co_await repository_.target().put(copy ? twin.name : copy_name(twin.name), *stored);
      if (written) ++verified_.replaced;
      break;
    }
    co_return true;
  }

  task<Result<void>> check_root() {
    Twin twin;
    twin.name = kFormatFile;
    twin.length = kSmallFileMax;
    twin.decode = [id = repository_.id()](Bytes stored) { return decode_format(id, std::move(stored)); };
    CO_CHECK(co_await check_small_file(twin, !options_.repairs));
    CO_TRY(const auto files, co_await repository_.target().list(kUnlockFolder, Target::kAll));
    std::set<std::string> names;
    for (const FileInfo& file : files) {
      if (hex_decode(original_name(file.name))) names.emplace(original_name(file.name));
    }
    if (names.empty()) report_file("the unlock files are missing, so no passphrase opens the repository");
    twin.decode = decode_unlock;
    for (const std::string& name : names) {
      twin.name = fmt::format("{}/{}", kUnlockFolder, name);
      // One of several may be left from an interrupted creation.
      CO_CHECK(co_await check_small_file(twin, names.size() > 1));
    }
    co_return Result<void>();
  }

  // False: both copies are lost.
  task<Result<bool>> check_frame(std::string file, std::uint32_t offset, std::uint32_t length) {
    auto twin = co_await shelf_->table_frame(std::move(file), offset, length);
    if (!twin && twin.error().code == Errc::corrupt) co_return false;  // reported with its key
    CO_CHECK(twin);
    CO_TRY(const int good, co_await check_twin(*std::move(twin), false));
    co_return good != 0;
  }

  // False: a part of it is lost.
  task<Result<bool>> check_run(const Run& run) {
    if (run.has_list()) CO_CHECK(co_await check_frame(run.list().file(), run.list().offset(), run.list().length()));
    const auto blocks = co_await blocks_of(*shelf_, run);
    if (!blocks && blocks.error().code == Errc::corrupt) co_return false;
    CO_CHECK(blocks);
    bool whole = true;
    for (const Block& block : (*blocks)->blocks()) {
      CO_TRY(const bool readable, co_await check_frame(block.file(), block.offset(), block.length()));
      whole = whole && readable;
      if (block.filter_length() == 0) continue;
      CO_CHECK(co_await check_frame(block.file(), block.offset() + block.length(), block.filter_length()));
    }
    co_return whole;
  }

  task<Result<void>> check_files() {
    const Head& head = shelf_->head();
    CO_CHECK(co_await check_small_file(shelf_->head_file(shelf_->head_name()), true));
    for (const DataKey& key : head.keys()) {
      if (key.purged()) continue;
      CO_TRY(const bool readable, co_await check_small_file(shelf_->key_file(key), false));
      if (!readable) harm().is_unusable = true;
    }
    for (const Runs* runs : {&head.catalogue(), &head.index(), &head.unused()}) {
      for (const Run& run : *runs) {
        CO_TRY(const bool whole, co_await check_run(run));
        if (whole || runs != &head.catalogue()) continue;
        harm().has_holes = true;
        if (run.last_scan() == 0) harm().lacks_rows = true;
      }
    }
    co_return Result<void>();
  }

  // Finds the last stored key of each folder of a disk. Only damage needs them.
  task<Result<void>> load_folders() {
    folders_.emplace();
    History history(*shelf_, Cursor::OnDamage::skip, History::Unwanted());
    for (;;) {
      CO_TRY(const bool more, co_await history.next());
      if (!more || folders_->size() >= kNamedFoldersMax) co_return Result<void>();
      const Row& row = history.row();
      if (row.removed() || !row.stored_key().ends_with('/')) continue;
      auto& [sequence, stored_key] = (*folders_)[fmt::format("{:016x}", row.version().entry().folder())];
      if (row.version().sequence() < sequence) continue;
      sequence = row.version().sequence();
      stored_key = row.stored_key();
    }
  }

  // Notes the packs that the problem names, or else all of the row. True if the loss is accepted.
  bool note_packs(const Row& row, const std::string& problem) {
    if (!row.missing().empty()) {
      return is_content_gone(row.missing()) || row.version().modified_us() <= shelf_->head().accepted_us();
    }
    std::vector<const Piece*> all, named;
    for (const Extent& extent : row.extents()) {
      for (const Piece& piece : extent.stored().pieces()) {
        all.push_back(&piece);
        const std::string path = shelf_->path(kPacks, piece.pack());
        if (problem.find(path) != std::string::npos || !packs_.check(piece)) named.push_back(&piece);
      }
    }
    bool accepted = !all.empty();
    for (const Piece* piece : named.empty() ? all : named) {
      const DamagedPack* const known = shelf_->damaged(*piece);
      if (known != nullptr && known->accepted()) continue;
      accepted = false;
      harm().packs.insert(piece->pack());
      if (known == nullptr && packs_.check(*piece)) harm().in_contents = true;
    }
    return accepted;
  }

  task<Result<void>> report_row(const Row& row, std::string problem) {
    if (note_packs(row, problem) && options_.repairs) {
      ++verified_.accepted;
      co_return Result<void>();
    }
    Damage damage = shelf_->damage(std::move(problem));
    damage.key = row.stored_key();
    damage.sequence = row.version().sequence();
    if (shelf_->head().info().disk()) {
      if (!folders_) CO_CHECK(co_await load_folders());
      for (std::size_t depth = 0; depth < kPathDepthMax; ++depth) {
        const auto parent = folders_->find(damage.key.substr(0, kFolderDigits));
        if (parent == folders_->end()) break;
        damage.key.replace(0, kFolderDigits, parent->second.second);
      }
      if (damage.key.starts_with(std::string(kFolderDigits, '0'))) damage.key.erase(0, kFolderDigits);
    }
    report(std::move(damage));
    co_return Result<void>();
  }

  // What is wrong with a row, as far as that shows without reading its content.
  task<Result<void>> check_presence(const Row& row) {
    if (!row.missing().empty()) co_return Error(Errc::corrupt, "its content was not backed up: " + row.missing());
    for (const Extent& extent : row.extents()) {
      CO_CHECK(co_await shelf_->key(extent.stored().key()));
      for (const Piece& piece : extent.stored().pieces()) CO_CHECK(packs_.check(piece));
    }
    co_return Result<void>();
  }

  task<Result<void>> read_sample(std::vector<Row> rows) {
    const auto done = co_await read_rows(rows);
    if (done || options_.unread_packs == nullptr) co_return done;
    for (const Row& row : rows) {
      for (const Extent& extent : row.extents()) {
        for (const Piece& piece : extent.stored().pieces()) options_.unread_packs->insert(shelf_->path(kPacks, piece.pack()));
      }
    }
    co_return done;
  }

  task<Result<void>> read_rows(const std::vector<Row>& rows) {
    std::vector<const Piece*> pieces;
    for (const Row& row : rows) add_small_pieces(*shelf_, row, pieces);
    CO_TRY(const auto prefetched, co_await Prefetched::fetch(*shelf_, std::move(pieces)));
    for (const Row& row : rows) {
      ++verified_.read_versions;
      const auto content = content_of(shelf_, row, prefetched);
      for (;;) {
        const auto bytes = co_await content();
        if (!bytes && bytes.error().code != Errc::corrupt) co_return bytes.error();
        if (!bytes) CO_CHECK(co_await report_row(row, bytes.error().message));
        if (!bytes || bytes->empty()) break;
        verified_.read_bytes += bytes->size();
        CO_CHECK(co_await pace_by(pace_, bytes->size()));
      }
    }
    co_return Result<void>();
  }

  // Tells a version with its content from others. Changes of attributes repeat it.
  static std::string content_identity(const Row& row) {
    std::string identity = fmt::format("{}/{}/{}", row.stored_key(), row.version().sequence(), row.missing());
    for (const Extent& extent : row.extents()) identity += extent.stored().salt();
    return identity;
  }

  bool is_sampled(const Row& row) const {
    constexpr std::uint64_t kScale = 1'000'000'000;
    const auto is_suspect = [this](const Extent& extent) { return shelf_->is_damaged(extent.stored()); };
    if (options_.read_buckets.contains(id_) || std::ranges::any_of(row.extents(), is_suspect)) return true;
    // By the name of its first pack, so that the turns read whole packs and together all of them.
    if (options_.turns != 0 && !row.extents().empty() && !row.extents(0).stored().pieces().empty()) {
      if (crc32c(0, as_bytes(row.extents(0).stored().pieces(0).pack())) % options_.turns == options_.turn) return true;
    }
    if (options_.read_share <= 0 || options_.read_share >= 1) return options_.read_share >= 1;
    return static_cast<double>(repository_.environment().rng->below(kScale)) < options_.read_share * kScale;
  }

  task<Result<void>> check_rows() {
    folders_.reset();
    CO_CHECK(co_await packs_.load(repository_.target(), *shelf_));
    History history(*shelf_, Cursor::OnDamage::skip, History::Unwanted());
    std::vector<Row> sample;
    std::uint64_t sample_bytes = 0;
    std::string previous;
    for (;;) {
      CO_TRY(const bool more, co_await history.next());
      for (const Cursor::Hole& hole : history.take_holes()) report(damage_of(*shelf_, hole));
      if (!more || sample.size() >= kSampledRows || sample_bytes >= Prefetched::kBytes) {
        CO_CHECK(co_await read_sample(std::exchange(sample, {})));
        sample_bytes = 0;
      }
      if (!more) co_return Result<void>();
      Row& row = history.row();
      // A scan meets versions that are deleted before it ends. No point has those.
      if (row.removed() || (!row.missing().empty() && !history.restorable())) continue;
      if (std::exchange(previous, content_identity(row)) == content_identity(row)) continue;
      if (++verified_.versions % kSampledRows == 0) CO_CHECK(co_await pace_by(pace_, 0));
      if (is_purged(*shelf_, row)) continue;
      const auto present = co_await check_presence(row);
      if (!present && present.error().code != Errc::corrupt) co_return present;
      if (!present) {
        CO_CHECK(co_await report_row(row, present.error().message));
      } else if (is_sampled(row)) {
        sample_bytes += row.ByteSizeLong() + row.version().size();
        sample.push_back(std::move(row));
      }
    }
  }

  const Repository repository_;
  const VerifyOptions options_;
  const Pace pace_;
  Verified verified_;
  std::set<std::string> reported_;  // problems of files, which each of their frames would repeat
  std::shared_ptr<Shelf> shelf_;
  std::string id_;  // of the shelf
  PackListing packs_;
  std::optional<std::map<std::string, std::pair<std::uint64_t, std::string>>> folders_;
};

}  // namespace

task<Result<Verified>> verify(Repository repository, VerifyOptions options, Pace pace) {
  Verifier verifier(std::move(repository), std::move(options), std::move(pace));
  co_return co_await verifier.run();
}

}  // namespace gabion::repository
