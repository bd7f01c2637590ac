#include "client/sync/state/database.h"

#include <algorithm>
#include <filesystem>
#include <unordered_map>

#include "client/sync/file_path.h"
#include "client/sync/source.h"
#include "client/sync/state/item_codec.h"
#include "client/sync/state/migration.h"
#include "client/sync/state/sqlite.h"
#include "common/crypto/crc.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::int64_t kStateFormat = 2;
constexpr std::int64_t kEventsKept = 20000;
constexpr std::size_t kCachedItemsMax = 20000;

// The process has the database to itself. With synchronous = FULL, a commit is durable when it returns.
constexpr const char* kPragmas =
    "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA cache_size = -49152;"
    "PRAGMA wal_autocheckpoint = 8000; PRAGMA journal_size_limit = 67108864;";

// Of format 1, from which a new database is migrated too.
constexpr const char* kSchema = R"(
BEGIN;
CREATE TABLE item(key INTEGER PRIMARY KEY, id BLOB, queue INTEGER NOT NULL, remote_parent INTEGER, remote_name BLOB,
                  local_parent INTEGER, local_name BLOB, inode INTEGER, state BLOB NOT NULL, checksum INTEGER NOT NULL,
                  bytes INTEGER NOT NULL);
CREATE INDEX item_id ON item(id) WHERE id IS NOT NULL;
CREATE INDEX item_remote ON item(remote_parent, remote_name) WHERE remote_parent IS NOT NULL;
CREATE INDEX item_local ON item(local_parent, local_name) WHERE local_parent IS NOT NULL;
CREATE INDEX item_inode ON item(inode) WHERE inode IS NOT NULL;
CREATE INDEX item_queue ON item(queue, key, bytes) WHERE queue != 0;
CREATE TABLE setting(name BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
CREATE TABLE event(number INTEGER PRIMARY KEY, at INTEGER NOT NULL, what INTEGER NOT NULL, path BLOB NOT NULL,
                   former_path BLOB NOT NULL);
PRAGMA user_version = 1;
COMMIT;
)";

// Only a hint: a stored database may lack rows, or have outdated ones.
constexpr const char* kDigestSchema =
    "CREATE TABLE digest(key INTEGER PRIMARY KEY, value BLOB NOT NULL); CREATE INDEX digest_value ON digest(value);";

#define GABION_SELECT_ITEM \
  "SELECT key, id, queue, remote_parent, remote_name, local_parent, local_name, inode, state, checksum FROM item "

ItemColumns columns_of(const Item& item) {
  ItemColumns columns{item.key, item.id, item.queue, 0, {}, 0, {}, 0};
  if (item.remote) {
    columns.remote_parent = item.remote->place.parent;
    columns.remote_name = item.remote->place.name;
  }
  if (item.local) {
    columns.local_parent = item.local->place.parent;
    columns.local_name = item.local->place.name;
    columns.inode = item.local->stamp.identity.inode;
  }
  return columns;
}

// SQLite does not notice a flipped bit in a row, and a wrong name or merge base would be synced as a change.
std::int64_t checksum_of(const ItemColumns& columns, std::string_view state) {
  const std::int64_t numbers[] = {columns.key, static_cast<std::int64_t>(columns.queue), columns.remote_parent,
                                  columns.local_parent, static_cast<std::int64_t>(columns.inode)};
  std::uint32_t crc = crc32c(0, std::as_bytes(std::span(numbers)));
  for (const std::string_view text : {columns.id, columns.remote_name, columns.local_name, state})
    crc = crc32c(crc, as_bytes(text));
  return static_cast<std::int32_t>(crc);
}

std::uint64_t bytes_to_transfer(const Item& item) {
  if (item.queue != Queue::changed) return 0;
  if (item.local && (!item.synced || item.local->digest != item.synced->digest)) return item.local->stamp.size;
  return item.remote && (!item.synced || item.remote->content != item.synced->content) ? item.remote->size : 0;
}

std::string_view stored_name(Setting name) { return kSettingNames.at(static_cast<std::size_t>(name)); }

std::int64_t as_limit(std::size_t limit) { return static_cast<std::int64_t>(std::min<std::size_t>(limit, INT64_MAX)); }

class Database final : public Store {
 public:
  explicit Database(const std::string& path) : sqlite_(path) {}

  Result<> open() {
    sqlite_.execute(kPragmas);
    const std::int64_t format = single_number("PRAGMA user_version");
    if (format > kStateFormat) sqlite_.fail(Errc::invalid, "a later release of gabion-sync wrote it");
    if (format == 0) sqlite_.execute(kSchema);
    saved_last_key_ = last_key_ = static_cast<Key>(parse_u64(setting(Setting::last_key)).value_or(kRoot));
    if (last_key_ < single_number("SELECT max(key) FROM item")) sqlite_.fail(Errc::corrupt, "its counter of keys is wrong");
    if (single_number("SELECT count(*) FROM sqlite_master WHERE name = 'digest'") == 0) index_digests();
    if (format < kStateFormat) {
      begin();
      migrate_to_format_2(sqlite_, *this);
    }
    return commit();
  }

  ItemPtr get(Key key) override {
    if (const auto cached = cache_.find(key); cached != cache_.end()) return cached->second;
    auto query = sqlite_.query(GABION_SELECT_ITEM "WHERE key = ?");
    return remember(first(query.bind(key)));
  }

  ItemPtr with_id(const std::string& id) override {
    auto query = sqlite_.query(GABION_SELECT_ITEM "WHERE id = ?");
    return remember(first(query.bind(id)));
  }

  ItemPtr at(Side side, const Place& place) override {
    auto query = sqlite_.query(side == Side::local ? GABION_SELECT_ITEM "WHERE local_parent = ? AND local_name = ?"
                                                   : GABION_SELECT_ITEM "WHERE remote_parent = ? AND remote_name = ?");
    return first(query.bind(place.parent).bind(place.name));
  }

  std::vector<ItemPtr> with_inode(std::uint64_t inode) override {
    // A file can have tens of thousands of hard links. Those that have left their folder sort first.
    auto query = sqlite_.query(GABION_SELECT_ITEM "WHERE inode = ? ORDER BY local_parent LIMIT 16");
    return every(query.bind(static_cast<std::int64_t>(inode)));
  }

  ItemPtr with_digest(const std::string& digest) override {
    auto query = sqlite_.query("SELECT key FROM digest WHERE value = ? LIMIT 16");
    for (query.bind(digest); query.next();) {
      ItemPtr item = get(query.number(0));
      if (item && item->local && item->local->digest == digest) return item;
    }
    return nullptr;
  }

  void for_children(Side side, Key parent, const std::function<bool(const ItemPtr&)>& visit) override {
    auto query = sqlite_.query(side == Side::local ? GABION_SELECT_ITEM "WHERE local_parent = ? ORDER BY local_name"
                                                   : GABION_SELECT_ITEM "WHERE remote_parent = ? ORDER BY remote_name");
    query.bind(parent);
    for (ItemPtr child = first(query); child && visit(child);) child = first(query);
  }

  std::vector<ItemPtr> queued(Queue queue, Key after, std::size_t limit) override {
    auto query =
        sqlite_.query(GABION_SELECT_ITEM "INDEXED BY item_queue WHERE queue != 0 AND queue = ? AND key > ? ORDER BY key LIMIT ?");
    std::vector<ItemPtr> items = every(query.bind(static_cast<std::int64_t>(queue)).bind(after).bind(as_limit(limit)));
    for (const ItemPtr& item : items) remember(item);
    return items;
  }

  std::vector<ItemPtr> all(Key after, std::size_t limit) override {
    auto query = sqlite_.query(GABION_SELECT_ITEM "WHERE key > ? ORDER BY key LIMIT ?");
    return every(query.bind(after).bind(as_limit(limit)));
  }

  QueueSize size_of(Queue queue) override {
    auto query = sqlite_.query("SELECT count(*), total(bytes) FROM item INDEXED BY item_queue WHERE queue != 0 AND queue = ?");
    if (!query.bind(static_cast<std::int64_t>(queue)).next()) return {};
    return {static_cast<std::uint64_t>(query.number(0)), static_cast<std::uint64_t>(query.number(1))};
  }

  std::uint64_t size() override { return static_cast<std::uint64_t>(single_number("SELECT count(*) FROM item")); }

  Key new_key() override { return ++last_key_; }

  void put(ItemPtr item) override {
    begin();
    const ItemColumns columns = columns_of(*item);
    const std::string state = encode_item(*item);
    const auto bind_state = [&](Sqlite::Query& query) {
      query.bind(static_cast<std::int64_t>(item->queue)).bind(state).bind(checksum_of(columns, state));
      query.bind(static_cast<std::int64_t>(bytes_to_transfer(*item))).bind(item->key);
    };
    const auto cached = cache_.find(item->key);
    if (cached != cache_.end() && has_same_indexes(*cached->second, *item)) {
      auto query = sqlite_.query("UPDATE item SET queue = ?, state = ?, checksum = ?, bytes = ? WHERE key = ?");
      bind_state(query);
      query.next();
    } else {
      auto query = sqlite_.query(
          "REPLACE INTO item(queue, state, checksum, bytes, key, id, remote_parent, remote_name, local_parent, local_name, "
          "inode) "
          "VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
      bind_state(query);
      item->id.empty() ? query.bind_null() : query.bind(columns.id);
      item->remote ? query.bind(columns.remote_parent).bind(columns.remote_name) : query.bind_null().bind_null();
      item->local ? query.bind(columns.local_parent).bind(columns.local_name) : query.bind_null().bind_null();
      columns.inode != 0 ? query.bind(static_cast<std::int64_t>(columns.inode)) : query.bind_null();
      query.next();
    }
    if (cached == cache_.end() || cached->second->local != item->local) index_digest(*item);
    remember(std::move(item));
  }

  void erase(Key key) override {
    begin();
    cache_.erase(key);
    sqlite_.query("DELETE FROM digest WHERE key = ?").bind(key).next();
    sqlite_.query("DELETE FROM item WHERE key = ?").bind(key).next();
  }

  std::string setting(Setting name) override {
    auto query = sqlite_.query("SELECT value FROM setting WHERE name = ?");
    return std::string(query.bind(stored_name(name)).next() ? query.text(0) : "");
  }

  void set(Setting name, const std::string& value) override {
    begin();
    sqlite_.query("REPLACE INTO setting(name, value) VALUES (?, ?)").bind(stored_name(name)).bind(value).next();
  }

  std::string note(Note kind, const std::string& key) override {
    auto query = sqlite_.query("SELECT value FROM note WHERE kind = ? AND key = ?");
    return std::string(query.bind(static_cast<std::int64_t>(kind)).bind(key).next() ? query.text(0) : "");
  }

  void set_note(Note kind, const std::string& key, const std::string& value) override {
    begin();
    auto query =
        sqlite_.query(value.empty() ? "DELETE FROM note WHERE kind = ? AND key = ?" : "REPLACE INTO note VALUES (?, ?, ?, 0)");
    query.bind(static_cast<std::int64_t>(kind)).bind(key);
    if (!value.empty()) query.bind(value);
    query.next();
  }

  bool has_notes(Note kind) override {
    return sqlite_.query("SELECT 1 FROM note WHERE kind = ?").bind(static_cast<std::int64_t>(kind)).next();
  }

  void age_notes() override {
    begin();
    sqlite_.query("UPDATE note SET days = days + 1").next();
    sqlite_.query("DELETE FROM note WHERE days > ?").bind(kNoteDays).next();
  }

  void record(const Event& event) override {
    begin();
    has_new_events_ = true;
    auto query = sqlite_.query("INSERT INTO event(at, what, path, former_path) VALUES (?, ?, ?, ?)");
    query.bind(static_cast<std::int64_t>(event.at)).bind(static_cast<std::int64_t>(event.what));
    query.bind(event.path).bind(event.former_path).next();
  }

  std::vector<Event> events(const std::string& path, std::size_t limit) override {
    auto query = sqlite_.query(
        "SELECT at, what, path, former_path FROM event WHERE length(?1) = 0 OR path = ?1 OR former_path = ?1 "
        "ORDER BY number DESC LIMIT ?2");
    std::vector<Event> found;
    for (query.bind(path).bind(as_limit(limit)); query.next();) {
      found.push_back({static_cast<WallMicros>(query.number(0)), static_cast<Event::What>(query.number(1)),
                       std::string(query.text(2)), std::string(query.text(3))});
    }
    return found;
  }

  Result<> commit() override {
    if (!is_in_transaction_) return sqlite_.state();
    if (last_key_ != saved_last_key_) set(Setting::last_key, std::to_string(saved_last_key_ = last_key_));
    if (std::exchange(has_new_events_, false)) {
      sqlite_.query("DELETE FROM event WHERE number <= (SELECT max(number) FROM event) - ?").bind(kEventsKept).next();
    }
    sqlite_.query("COMMIT").next();
    is_in_transaction_ = false;
    return sqlite_.state();
  }

 private:
  static bool has_same_indexes(const Item& a, const Item& b) {
    if (a.id != b.id || a.remote.has_value() != b.remote.has_value() || a.local.has_value() != b.local.has_value()) return false;
    if (a.remote && a.remote->place != b.remote->place) return false;
    return !a.local || (a.local->place == b.local->place && a.local->stamp.identity.inode == b.local->stamp.identity.inode);
  }

  // A file with a locator is in an on-demand folder, and may be a placeholder.
  void index_digest(const Item& item) {
    if (!item.local || item.local->stamp.size <= kBatchDownloadBytesMax || item.local->digest.empty()) return;
    if (item.remote && !item.remote->locator.empty()) return;
    sqlite_.query("REPLACE INTO digest VALUES (?, ?)").bind(item.key).bind(item.local->digest).next();
  }

  void index_digests() {
    begin();
    sqlite_.execute(kDigestSchema);
    for (auto page = all(0, kCachedItemsMax); !page.empty(); page = all(page.back()->key, kCachedItemsMax)) {
      for (const ItemPtr& item : page) index_digest(*item);
    }
  }

  void begin() {
    if (!std::exchange(is_in_transaction_, true)) sqlite_.query("BEGIN").next();
  }

  std::int64_t single_number(const char* sql) {
    auto query = sqlite_.query(sql);
    return query.next() ? query.number(0) : 0;
  }

  // The query's next row.
  ItemPtr first(Sqlite::Query& query) {
    if (!query.next()) return nullptr;
    const ItemColumns columns{
        query.number(0), query.text(1), static_cast<Queue>(query.number(2)),        query.number(3), query.text(4),
        query.number(5), query.text(6), static_cast<std::uint64_t>(query.number(7))};
    std::optional<Item> item;
    if (checksum_of(columns, query.text(8)) == query.number(9)) item = decode_item(columns, query.text(8));
    if (item) return std::make_shared<const Item>(*std::move(item));
    sqlite_.fail(Errc::corrupt, "a record is damaged");
    return nullptr;
  }

  std::vector<ItemPtr> every(Sqlite::Query& query) {
    std::vector<ItemPtr> items;
    while (ItemPtr item = first(query)) items.push_back(std::move(item));
    return items;
  }

  ItemPtr remember(ItemPtr item) {
    if (cache_.size() >= kCachedItemsMax) cache_.clear();
    if (item) cache_[item->key] = item;
    return item;
  }

  Sqlite sqlite_;
  std::unordered_map<Key, ItemPtr> cache_;
  Key last_key_ = kRoot;
  Key saved_last_key_ = kRoot;
  bool is_in_transaction_ = false;
  bool has_new_events_ = false;
};

}  // namespace

Result<std::unique_ptr<Store>> open_database(const std::string& path) {
  auto database = std::make_unique<Database>(path);
  TRY_OK(database->open());
  return std::unique_ptr<Store>(std::move(database));
}

Result<> set_database_aside(const std::string& path) {
  // The log goes first: it must not be replayed into the next database.
  std::error_code error;
  std::filesystem::remove(file_path(path + "-wal"), error);
  if (!error) std::filesystem::rename(file_path(path), file_path(path + ".damaged"), error);
  if (error && error != std::errc::no_such_file_or_directory) {
    return errno_error(error.default_error_condition().value(), "set aside", path);
  }
  return {};
}

}  // namespace gabion::sync
