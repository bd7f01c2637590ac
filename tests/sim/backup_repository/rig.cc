#include "tests/sim/backup_repository/rig.h"

#include <fmt/format.h>
#include <catch2/catch_test_macros.hpp>

#include <cstdlib>

#include "common/text.h"

namespace gabion::test {
namespace {

Error injected() { return {Errc::unavailable, "an injected failure"}; }

std::string stem_of(std::uint64_t folder) { return fmt::format("{:016x}", folder); }

task<Result<Bytes>> next_piece(std::shared_ptr<std::string> rest) {
  const std::string piece = rest->substr(0, 100 + rest->size() / 3);
  rest->erase(0, piece.size());
  co_return Bytes::copy_of(piece);
}

task<Result<Source>> open_leaf(Extent extent) {
  const auto rest = std::make_shared<std::string>(leaf_bytes(extent.manifest(), extent.offset(), extent.length()));
  co_return Source([rest] { return next_piece(rest); });
}

task<Result<Contents>> read_state(Repository repository, std::string id, Query query, std::vector<Damage>* damage) {
  CO_TRY(const auto reader, co_await Reader::open(repository, id, query));
  Contents found;
  bool was_latest = true;
  for (bool more = true; more;) {
    CO_TRY(const Batch batch, co_await reader->next());
    more = !batch.last;
    if (!batch.damage.empty() && damage == nullptr) co_return Error(Errc::corrupt, describe(batch.damage.front()));
    if (damage != nullptr) damage->insert(damage->end(), batch.damage.begin(), batch.damage.end());
    for (const Entry& entry : batch.entries) {
      const std::pair name(entry.key, entry.row.version().sequence());
      const bool same_key = !found.empty() && found.rbegin()->first.first == entry.key;
      if (!found.empty() && found.rbegin()->first >= name) co_return Error(Errc::internal, "entries are out of order");
      if (same_key == was_latest) co_return Error(Errc::internal, "a wrong version is flagged as the latest");
      was_latest = entry.latest;
      std::string& text = found[name] = entry.row.version().content_type() + "|";
      for (const auto content = reader->content(entry);;) {
        const auto bytes = co_await content();
        if (!bytes && bytes.error().code != Errc::corrupt) co_return bytes.error();
        if (!bytes) text = "!" + bytes.error().message;
        if (!bytes || bytes->empty()) break;
        text += bytes->text();
      }
    }
  }
  co_return found;
}

}  // namespace

task<bool> WatchedTarget::fails() {
  const bool chosen = failing_call == calls++;
  co_await world_.clock().sleep(std::chrono::nanoseconds(world_.rng().below(20)));
  co_return chosen;
}

task<Result<void>> WatchedTarget::put(std::string name, Bytes content) {
  const bool failing = co_await fails();
  written_bytes += content.size();
  if (!failing || world_.rng().below(2) == 0) CO_CHECK(co_await inner_->put(name, content));
  co_return failing ? Result<void>(injected()) : Result<void>();
}

task<Result<Bytes>> WatchedTarget::get(std::string name, std::uint64_t offset, std::size_t length) {
  if (co_await fails()) co_return injected();
  CO_TRY(Bytes bytes, co_await inner_->get(name, offset, length));
  read_bytes += bytes.size();
  co_return bytes;
}

task<Result<std::vector<FileInfo>>> WatchedTarget::list(std::string folder, std::size_t limit) {
  if (co_await fails()) co_return injected();
  co_return co_await inner_->list(folder, limit);
}

task<Result<void>> WatchedTarget::remove(std::string name) {
  if (co_await fails()) co_return injected();
  if (locked) co_return Error(Errc::denied, "locked");
  co_return co_await inner_->remove(name);
}

std::string leaf_bytes(std::uint64_t manifest, std::uint64_t offset, std::uint64_t length) {
  std::string bytes(offset + length + sizeof(std::uint64_t), '\0');
  std::uint64_t state = manifest;
  for (std::size_t i = 0; i < offset + length; i += sizeof state) {
    state = state * 6364136223846793005 + 1442695040888963407;
    store_le(&bytes[i], manifest % 2 == 0 ? 0x0a67666564636261 + manifest % 20 : state ^ (state >> 32));
  }
  return bytes.substr(offset, length);
}

std::string bytes_of(const Row& row) {
  std::string bytes;
  for (const Extent& extent : row.extents()) bytes += leaf_bytes(extent.manifest(), extent.offset(), extent.length());
  return bytes;
}

Row make_row(std::string stored_key, std::uint64_t sequence, std::uint64_t manifest, std::uint64_t size) {
  Row row;
  row.set_stored_key(std::move(stored_key));
  row.mutable_version()->set_sequence(sequence);
  row.mutable_version()->set_size(size);
  if (size == 0) return row;
  Extent& extent = *row.add_extents();
  extent.set_manifest(manifest);
  extent.set_length(size);
  return row;
}

BucketInfo make_info(std::string name, std::uint64_t id, bool disk) {
  BucketInfo info;
  info.set_cluster("cluster");
  info.set_disk(disk);
  info.mutable_bucket()->set_id(id);
  info.mutable_bucket()->set_name(std::move(name));
  info.mutable_bucket()->set_owner("default");
  return info;
}

OpenExtent leaves_of(const std::vector<Row>& rows, std::uint64_t& opened) {
  return [rows, &opened](std::size_t row, int extent) {
    ++opened;
    return open_leaf(rows.at(row).extents(extent));
  };
}

Tuning tiny_tuning() {
  Tuning tuning;
  tuning.pack_bytes = 3000;
  tuning.frame_bytes = 256;
  tuning.block_bytes = 800;
  tuning.table_bytes = 2500;
  tuning.buffer_bytes = 2000;
  tuning.scrypt_log2_n = 4;
  return tuning;
}

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* value = std::getenv(variable);
  return value == nullptr ? otherwise : parse_u64(value).value_or(otherwise);
}

Rig::Rig(std::uint64_t seed, bool is_disk, Tuning sizes)
    : world(seed),
      dice(seed),
      tuning(sizes),
      disk(std::make_shared<sim::SimDisk>(world.rng())),
      info(make_info("photos", 7, is_disk)),
      id(bucket_id(info.cluster(), 7)) {
  MUST(reopen());
}

Environment Rig::environment() {
  Environment made(world.clock(), world.rng(), world.executor());
  made.tuning = tuning;
  return made;
}

Result<Repository> Rig::opened_by(task<Result<Repository>> opening) {
  Result<Repository> result = Error();
  const auto open = [&]() -> task<void> { result = co_await std::move(opening); };
  world.run(open());
  return result;
}

Result<void> Rig::reopen() {
  target = std::make_shared<WatchedTarget>(world, directory_target(disk, world.executor()));
  TRY(repository, opened_by(Repository::create(environment(), target, kPassphrase)));
  return {};
}

void Rig::record(Row row) {
  row.set_time_us(now());
  const std::pair name(row.stored_key(), row.version().sequence());
  if (row.removed()) {
    rows.erase(name);
  } else {
    rows[name] = row;
  }
  journal.push_back(std::move(row));
}

void Rig::change(int count) {
  for (int i = 0; i < count; ++i) {
    wait(1 + dice.below(1000));
    std::vector<std::uint64_t> folders(1, 0);
    for (const auto& [name, row] : rows) {
      if (row.version().entry().folder() != 0) folders.push_back(row.version().entry().folder());
    }
    const std::uint64_t parent = folders[dice.below(folders.size())];
    const std::string stem = info.disk() ? stem_of(parent) : std::string(dice.below(2) == 0 ? "a/" : "");
    const std::uint64_t number = ++counter;
    Row fresh = make_row(stem + fmt::format("a{}", dice.below(12)), number, number, dice.below(dice.below(8) == 0 ? 4000 : 400));
    fresh.mutable_version()->set_modified_us(now());
    if (fresh.extents_size() > 0 && dice.below(4) == 0) fresh.mutable_extents(0)->set_kms_key("secret");
    Row old = rows.empty() ? fresh : std::next(rows.begin(), static_cast<long>(dice.below(rows.size())))->second;
    const std::uint64_t folder = old.version().entry().folder();
    const std::uint64_t kind = rows.empty() ? 0 : dice.below(10);
    if (kind == 9 && info.disk()) {
      fresh = make_row(stem + fmt::format("a{}/", number), number, 0, 0);
      fresh.mutable_version()->mutable_entry()->set_folder(number);
    } else if (kind >= 3 && folder != 0) {
      // A parent has a lower number than its children, so this move makes no cycle.
      fresh = old;
      fresh.set_stored_key(stem_of(parent < folder ? parent : 0) + fmt::format("a{}/", number));
      old.set_removed(true);
      record(old);
    } else if (kind == 3) {
      fresh.mutable_extents()->MergeFrom(old.extents());
      fresh.mutable_version()->set_size(fresh.version().size() + old.version().size());
    } else if (kind == 4) {
      fresh = old;
      fresh.mutable_version()->set_content_type(fmt::format("type {}", number));
    } else if (kind >= 5 && kind <= 7) {
      fresh = old;
      fresh.set_removed(true);
    }
    record(fresh);
  }
}

task<Result<void>> Rig::back_up(bool scan_again) {
  CO_TRY(const auto writer, co_await Writer::open(*repository, info));
  std::vector<Row> all;
  const bool scans = scan_again || writer->cursor().empty();
  if (scans) {
    writer->begin_scan();
    for (const auto& [name, row] : rows) all.emplace_back(row).clear_time_us();
  } else {
    // At least once: a few changes are repeated.
    const std::size_t position = parse_u64(writer->cursor()).value();
    all.assign(journal.begin() + static_cast<long>(position - std::min<std::size_t>(position, 2)), journal.end());
  }
  Commit commit;
  commit.cursor = std::to_string(journal.size());
  commit.through_us = now();
  for (std::size_t first = 0; first < all.size(); first += 20) {
    const std::vector<Row> batch(all.begin() + static_cast<long>(first),
                                 all.begin() + static_cast<long>(std::min(first + 20, all.size())));
    CO_CHECK(co_await writer->write(batch, leaves_of(batch, opened)));
  }
  if (scans) writer->end_scan(commit.through_us);
  co_return co_await writer->commit(commit);
}

void Rig::must_back_up(bool scan_again) { MUST(world.run(back_up(scan_again))); }

Removed Rig::must_prune(std::string_view keep) {
  return MUST(world.run(prune_bucket(*repository, id, MUST(parse_keep(keep)), Pace())));
}

Contents Rig::expected(WallMicros at) const {
  Rows then;
  for (const Row& row : journal) {
    if (row.time_us() > at) break;
    then[{row.stored_key(), row.version().sequence()}] = row;
  }
  std::erase_if(then, [](const auto& named) { return named.second.removed(); });
  std::map<std::string, std::string> folders;
  for (const auto& [name, row] : then) {
    if (row.version().entry().folder() != 0) folders[stem_of(row.version().entry().folder())] = name.first;
  }
  Contents contents;
  for (const auto& [name, row] : then) {
    std::string key = name.first;
    while (info.disk() && !key.starts_with(stem_of(0))) key.replace(0, 16, folders.at(key.substr(0, 16)));
    contents[{key.substr(info.disk() ? 16 : 0), name.second}] = row.version().content_type() + "|" + bytes_of(row);
  }
  return contents;
}

Result<Contents> Rig::read(Query query, std::vector<Damage>* damage) {
  return world.run(read_state(*repository, id, std::move(query), damage));
}

std::vector<Interval> Rig::points() {
  const auto bucket = world.run(repository->bucket(id));
  return !bucket && bucket.error().code == Errc::not_found ? std::vector<Interval>() : MUST(bucket).points;
}

Verified Rig::verify_all() {
  VerifyOptions options;
  options.read_share = 1;
  return MUST(world.run(verify(*repository, options, Pace())));
}

void Rig::check() {
  Rng& rng = world.rng();
  for (const Interval& point : points()) {
    const WallMicros near = journal.empty() ? 0 : journal[rng.below(journal.size())].time_us() - rng.below(2);
    for (const WallMicros at : std::set{point.from_us(), point.to_us(), std::clamp(near, point.from_us(), point.to_us())}) {
      Query query;
      query.at = at;
      query.contents = rng.below(2) == 0;
      Contents wanted = expected(at);
      const auto some_key = [&] {
        const std::string& key = std::next(wanted.begin(), static_cast<long>(rng.below(wanted.size())))->first.first;
        return key.substr(0, rng.below(key.size() + 2));
      };
      if (!wanted.empty() && rng.below(3) == 0) query.prefix = some_key();
      if (!wanted.empty() && rng.below(3) == 0) query.after = some_key();
      std::erase_if(wanted, [&](const auto& named) {
        return !named.first.first.starts_with(query.prefix) || named.first.first <= query.after;
      });
      INFO("at " << at << ", prefix '" << query.prefix << "', after '" << query.after << "'");
      REQUIRE((MUST(read(query)) == wanted));
    }
  }
  const Verified verified = verify_all();
  INFO((verified.damage.empty() ? "" : describe(verified.damage.front())));
  REQUIRE(verified.damaged == 0);
}

std::vector<std::string> Rig::files_in(std::string_view folder) const {
  std::vector<std::string> files = disk->files();
  std::erase_if(files, [&](const std::string& file) { return !file.starts_with(folder); });
  return files;
}

}  // namespace gabion::test
