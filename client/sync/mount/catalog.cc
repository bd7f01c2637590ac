#include "client/sync/mount/catalog.h"

#include <algorithm>
#include <utility>

#include "client/sync/filter.h"
#include "common/crypto/crc.h"
#include "common/text.h"

namespace gabion::sync::mount {
namespace {

constexpr std::int64_t kCatalogFormat = 1;
constexpr std::uint64_t kDriveBlockBytes = 4 * KiB;

constexpr const char* kCatalogPragmas =
    "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -32768;"
    "PRAGMA wal_autocheckpoint = 4000; PRAGMA journal_size_limit = 33554432;";

constexpr const char* kCatalogSchema = R"(
BEGIN;
CREATE TABLE entry(inode INTEGER PRIMARY KEY, parent, mode, size, atime, mtime, ctime, is_local, is_pinned, backing, seal,
                   block_bytes, used, name, node, content, locator, source_name, digest, checksum, shelf, rank, bytes);
CREATE INDEX entry_place ON entry(parent, name);
CREATE INDEX entry_shelf ON entry(shelf, rank, bytes) WHERE shelf != 0;
CREATE INDEX entry_stranded ON entry(node) WHERE shelf = 4 AND backing = 2;
CREATE TABLE counters(one INTEGER PRIMARY KEY, identity, last_inode, last_use, flushes);
PRAGMA user_version = 1;
COMMIT;
)";

// In the order of the table's columns.
void for_columns(auto& row, const auto& number, const auto& text) {
  const auto numbers = [&](auto&... each) { (number(each), ...); };
  numbers(row.inode, row.parent, row.mode, row.size, row.atime_ns, row.mtime_ns, row.ctime_ns, row.is_local, row.is_pinned,
          row.backing, row.seal, row.block_bytes, row.used);
  auto& source = row.source;
  for (auto* each : {&row.name, &source.node, &source.content, &source.locator, &source.name, &source.digest}) text(*each);
}

// SQLite does not notice a flipped bit in a row, and the engine would sync it as a change.
std::int64_t checksum_of(const Row& row) {
  std::uint32_t crc = 0;
  for_columns(
      row, [&](const auto& number) { crc = crc32c(crc, std::as_bytes(std::span(&number, 1))); },
      [&](const std::string& text) { crc = crc32c(crc, as_bytes(text)); });
  return crc;
}

std::uint64_t bytes_of(const Row& row) {
  const std::uint64_t bytes = row.is_local || row.shelf() == Shelf::wanted ? row.size : row.block_bytes;
  return (std::max<std::uint64_t>(bytes, 1) + kDriveBlockBytes - 1) / kDriveBlockBytes * kDriveBlockBytes;
}

std::int64_t rank_of(const Row& row, Shelf shelf) { return shelf == Shelf::cached ? row.used : row.inode; }

}  // namespace

void Row::set_source(Source given) {
  if (!has_source()) seal = crc32c(0, as_bytes(given.digest));
  source = std::move(given);
}

Shelf Row::shelf() const {
  if (is_folder() || !has_name()) return Shelf::none;
  // The engine needs its rules also offline.
  const bool stays = is_pinned || name.starts_with(kSharedIgnoreFile);
  if (!is_local && (stays || backing == Backing::stranded || backing == Backing::withheld)) return Shelf::wanted;
  if (!is_local && block_bytes == 0) return Shelf::none;
  if (!has_source() || backing != Backing::server) return Shelf::unsynced;
  return stays ? Shelf::pinned : Shelf::cached;
}

Catalog::Catalog(const std::string& path, std::int64_t identity) : sqlite_(path), identity_(identity) {
  sqlite_.execute(kCatalogPragmas);
  std::int64_t format = 0;
  if (auto query = sqlite_.query("PRAGMA user_version"); query.next()) format = query.number(0);
  if (format > kCatalogFormat) sqlite_.fail(Errc::invalid, "a later release of gabion-sync wrote it");
  if (format == 0) sqlite_.execute(kCatalogSchema);
  load();
}

void Catalog::load() {
  if (auto query = sqlite_.query("SELECT identity, last_inode, last_use, flushes FROM counters"); query.next()) {
    identity_ = query.number(0);
    last_inode_ = query.number(1);
    last_use_ = query.number(2);
    flushes_ = query.number(3);
  }
  if (auto query = sqlite_.query("SELECT max(inode) FROM entry"); query.next() && query.number(0) > last_inode_) {
    sqlite_.fail(Errc::corrupt, "its counter of inodes is wrong");
  }
  for (std::int64_t shelf = 1; shelf < std::ssize(totals_); ++shelf) {
    auto query = sqlite_.query("SELECT count(*), total(bytes) FROM entry WHERE shelf != 0 AND shelf = ?");
    if (!query.bind(shelf).next()) return;
    totals_.at(shelf) = {static_cast<std::uint64_t>(query.number(0)), static_cast<std::uint64_t>(query.number(1))};
  }
}

std::optional<Row> Catalog::next_row(Sqlite::Query& query) {
  if (!query.next()) return std::nullopt;
  Row row;
  int column = 0;
  for_columns(
      row, [&]<class Number>(Number& number) { number = static_cast<Number>(query.number(column++)); },
      [&](std::string& text) { text = query.text(column++); });
  if (checksum_of(row) == query.number(column)) return row;
  sqlite_.fail(Errc::corrupt, "a record is damaged");
  return std::nullopt;
}

std::optional<Row> Catalog::get(Inode inode) {
  if (inode < kRootInode || !state()) return std::nullopt;
  std::optional<Row>& recent = recent_.at(inode % recent_.size());
  if (!recent || recent->inode != inode) recent = next_row(sqlite_.query("SELECT * FROM entry WHERE inode = ?").bind(inode));
  return recent;
}

std::optional<Row> Catalog::child(Inode parent, std::string_view name) {
  auto query = sqlite_.query("SELECT inode FROM entry WHERE parent = ? AND name = ?");
  return query.bind(parent).bind(name).next() ? get(query.number(0)) : std::nullopt;
}

std::optional<Row> Catalog::resolve(std::string_view path) {
  std::optional<Row> row = get(kRootInode);
  for (const std::string_view name : split(path, '/')) {
    if (row && !name.empty()) row = child(row->inode, name);
  }
  return row;
}

std::string Catalog::path_of(const Row& row) {
  std::string path = row.name;
  for (auto above = get(row.parent); above && above->inode != kRootInode; above = get(above->parent)) {
    path.insert(0, above->name + "/");
  }
  return path;
}

bool Catalog::is_within(Inode inode, Inode ancestor) {
  std::optional<Row> row = get(inode);
  while (row && row->inode != ancestor && row->inode != kRootInode) row = get(row->parent);
  return row && row->inode == ancestor;
}

// The root is its own parent.
bool Catalog::has_children(Inode parent) {
  return sqlite_.query("SELECT 1 FROM entry WHERE parent = ? AND inode != 1").bind(parent).next();
}

void Catalog::for_children(Inode parent, const std::function<void(Row)>& visit) {
  auto query = sqlite_.query("SELECT * FROM entry WHERE parent = ? AND inode != 1");
  query.bind(parent);
  while (auto row = next_row(query)) visit(*std::move(row));
}

std::vector<Inode> Catalog::children(Inode parent) {
  std::vector<Inode> found;
  for_children(parent, [&](const Row& row) { found.push_back(row.inode); });
  return found;
}

std::vector<Inode> Catalog::subtree(const Row& top) {
  std::vector<Inode> found{top.inode};
  for (std::vector<Inode> folders{top.inode}; !folders.empty();) {
    const Inode folder = folders.back();
    folders.pop_back();
    for_children(folder, [&](const Row& row) {
      found.push_back(row.inode);
      if (row.is_folder()) folders.push_back(row.inode);
    });
  }
  return found;
}

std::vector<Row> Catalog::shelved(Shelf shelf, const Row& after) {
  auto query = sqlite_.query(
      "SELECT * FROM entry INDEXED BY entry_shelf WHERE shelf != 0 AND shelf = ? AND rank > ? ORDER BY rank LIMIT 64");
  query.bind(static_cast<std::int64_t>(shelf)).bind(rank_of(after, shelf));
  std::vector<Row> rows;
  while (auto row = next_row(query)) rows.push_back(*std::move(row));
  return rows;
}

Result<> Catalog::for_shelf(Shelf shelf, const std::function<Result<>(Row)>& visit) {
  for (auto page = shelved(shelf, {}); !page.empty(); page = shelved(shelf, page.back())) {
    for (const Row& row : page) TRY_OK(visit(row));
  }
  return state();
}

bool Catalog::has_stranded_placeholder(const std::string& node) {
  return sqlite_.query("SELECT 1 FROM entry INDEXED BY entry_stranded WHERE shelf = 4 AND backing = 2 AND node = ?")
      .bind(node)
      .next();
}

Inode Catalog::new_inode() {
  begin();
  return ++last_inode_;
}

void Catalog::skip_inode(Inode taken) { last_inode_ = std::max(last_inode_, taken); }

void Catalog::set_identity(std::int64_t identity) {
  begin();
  identity_ = identity;
}

void Catalog::count(const Row& row, bool adds) {
  if (row.shelf() == Shelf::none) return;
  QueueSize& total = totals_.at(static_cast<std::size_t>(row.shelf()));
  total =
      adds ? QueueSize{total.items + 1, total.bytes + bytes_of(row)} : QueueSize{total.items - 1, total.bytes - bytes_of(row)};
}

void Catalog::put(const Row& row) {
  const std::optional<Row> before = get(row.inode);
  if (before == row) return;
  begin();
  const Shelf shelf = row.shelf();
  if (before) count(*before, false);
  count(row, true);
  if (shelf == Shelf::wanted && (!before || before->shelf() != shelf)) ++wishes_;
  auto query = sqlite_.query("REPLACE INTO entry VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
  for_columns(
      row, [&](auto number) { query.bind(static_cast<std::int64_t>(number)); },
      [&](const std::string& text) { query.bind(text); });
  query.bind(checksum_of(row)).bind(static_cast<std::int64_t>(shelf)).bind(rank_of(row, shelf));
  query.bind(static_cast<std::int64_t>(bytes_of(row))).next();
  recent_.at(row.inode % recent_.size()) = row;
}

void Catalog::erase(Inode inode) {
  begin();
  if (const auto row = get(inode)) count(*row, false);
  recent_.at(inode % recent_.size()).reset();
  sqlite_.query("DELETE FROM entry WHERE inode = ?").bind(inode).next();
}

void Catalog::begin() {
  ++version_;
  is_flushed_ = false;
  if (!std::exchange(is_in_transaction_, true)) sqlite_.query("BEGIN").next();
}

Result<> Catalog::commit() {
  if (!std::exchange(is_in_transaction_, false)) return state();
  sqlite_.query("REPLACE INTO counters VALUES (1, ?, ?, ?, ?)")
      .bind(identity_)
      .bind(last_inode_)
      .bind(last_use_)
      .bind(flushes_)
      .next();
  sqlite_.query("COMMIT").next();
  return state();
}

// One synchronous commit also syncs the earlier ones in the log.
Result<> Catalog::flush() {
  if (is_flushed_) return state();
  TRY_OK(commit());
  sqlite_.execute("PRAGMA synchronous = FULL");
  begin();
  ++flushes_;
  TRY_OK(commit());
  sqlite_.execute("PRAGMA synchronous = NORMAL");
  is_flushed_ = true;
  return state();
}

}  // namespace gabion::sync::mount
