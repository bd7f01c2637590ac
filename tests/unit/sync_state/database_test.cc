#include "client/sync/state/database.h"

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>

#include "client/sync/state/item_codec.h"
#include "client/sync/state/sqlite.h"
#include "common/encoding.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::sync {
namespace {

// Every member differs from the one that it usually equals.
Item full_item(Key key, const std::string& name) {
  Item item;
  item.key = key;
  item.id = std::string("id\0", 3) + name;
  item.queue = Queue::changed;
  item.remote = Remote{{kRoot, name}, "revision", "content", "remote digest", 5'000'000'000, {-7, true}};
  item.local = Local{{kMissing, "\xFF" + name}, 9, Skip::none, {{~0ull, 11}, 12, 13, {14, false}}, "local digest"};
  item.synced = Synced{{0, ""}, "old content", "old digest", {15, false}, {16, true}};
  item.sent = {{Sent::Change::move, {17, "there"}, "sent digest", {18, true}, 19}};
  item.placing = Placing{{20, 21}, {{22, "place"}, "new content", "new digest", {23, true}, {24, false}}};
  return item;
}

void put(Store& store, Item item) { store.put(std::make_shared<const Item>(std::move(item))); }

struct StateFile {
  std::unique_ptr<Store> open() const { return open_database(path).value(); }
  test::TempDir folder;
  std::string path = folder.path() + "/state.db";
};

}  // namespace

TEST_CASE("committed items, settings and keys survive, and nothing else does") {
  const StateFile file;
  {
    const auto store = file.open();
    put(*store, full_item(store->new_key(), "kept"));
    const Key erased = store->new_key();
    put(*store, full_item(erased, "erased"));
    store->erase(erased);
    store->set(Setting::cursor, "one");
    REQUIRE(store->commit());
    put(*store, full_item(store->new_key(), "lost"));
    store->set(Setting::cursor, "two");
  }
  const auto store = file.open();
  REQUIRE(store->size() == 1);
  CHECK(*store->get(2) == full_item(2, "kept"));
  CHECK(store->setting(Setting::cursor) == "one");
  CHECK(store->new_key() == 4);
}

TEST_CASE("items are found by every index, also after they have changed") {
  const StateFile file;
  const auto store = file.open();
  for (const char* name : {"b", "\xC3\xA9", "B", "a b", "a"}) put(*store, full_item(store->new_key(), name));
  std::vector<std::string> names;
  store->for_children(Side::remote, kRoot, [&](const ItemPtr& child) {
    names.push_back(child->remote->place.name);
    CHECK(store->at(Side::local, child->local->place)->key == child->key);
    return true;
  });
  CHECK(names == std::vector<std::string>{"B", "a", "a b", "b", "\xC3\xA9"});
  CHECK(store->with_inode(~0ull).size() == 5);

  Item item = *store->with_id(full_item(0, "a").id);
  item.queue = Queue::gone_locally;
  put(*store, item);
  CHECK(store->size_of(Queue::changed).items == 4);
  CHECK(store->size_of(Queue::changed).bytes == 4 * 12);
  CHECK(store->queued(Queue::changed, 2, 2).back()->key == 4);
  CHECK(store->queued(Queue::gone_locally, 0, 10).at(0)->key == item.key);
  item.remote->place.name = "moved";
  item.local.reset();
  put(*store, item);
  CHECK(store->at(Side::remote, {kRoot, "a"}) == nullptr);
  CHECK(*store->at(Side::remote, {kRoot, "moved"}) == item);
  CHECK(store->with_inode(~0ull).size() == 4);
}

TEST_CASE("the newest events are kept") {
  const StateFile file;
  const auto store = file.open();
  for (WallMicros at = 1; at <= 25000; ++at)
    store->record({at, Event::What::moved_locally, std::to_string(at), at == 24000 ? "old" : ""});
  REQUIRE(store->commit());
  CHECK(store->events("", 2).at(1).at == 24999);
  CHECK(store->events("old", 10).at(0).path == "24000");
  CHECK(store->events("", 100000).size() == 20000);
}

TEST_CASE("a flipped bit in a record is reported, and the database can be set aside") {
  const StateFile file;
  {
    const auto store = file.open();
    put(*store, full_item(store->new_key(), "name"));
    REQUIRE(store->commit());
  }
  std::fstream stream(file.path, std::ios::in | std::ios::out | std::ios::binary);
  const std::string bytes((std::istreambuf_iterator<char>(stream)), std::istreambuf_iterator<char>());
  stream.seekp(static_cast<std::streamoff>(bytes.find("old digest"))).put('n').flush();
  {
    const auto store = file.open();
    CHECK(store->get(2) == nullptr);
    CHECK(store->commit().error().code == Errc::corrupt);
  }
  REQUIRE(set_database_aside(file.path));
  CHECK(file.open()->size() == 0);
  CHECK(std::filesystem::exists(file.path + ".damaged"));
}

TEST_CASE("other files and later formats are refused") {
  const StateFile file;
  std::ofstream(file.path) << std::string(5000, 'x');
  CHECK(open_database(file.path).error().code == Errc::corrupt);
  std::filesystem::remove(file.path);
  Sqlite(file.path).execute("PRAGMA user_version = 3");
  CHECK(open_database(file.path).error().code == Errc::invalid);
}

TEST_CASE("a record keeps the locator of an on-demand folder, and the marks of a local file") {
  Item item = full_item(2, "n");
  item.remote->locator = "locator";
  item.local->hold = Hold::left_out;
  item.local->history = History::earlier_version;
  item.synced->fate = Synced::Fate::undone;
  item.gone = Gone{{{1, 2}, 3, 4, {5, true}}, true};
  CHECK(decode_item({2, item.id, Queue::changed, kRoot, "n", kMissing, item.local->place.name, ~0ull}, encode_item(item)) ==
        item);
}

TEST_CASE("a note expires unless it is written again") {
  const StateFile file;
  const auto store = file.open();
  store->set_note(Note::lost_version, "old", "1");
  store->set_note(Note::used_approval, "renewed", "1");
  for (int day = 0; day < kNoteDays; ++day) store->age_notes();
  CHECK(store->note(Note::lost_version, "old") == "1");
  store->set_note(Note::used_approval, "renewed", "2");
  store->age_notes();
  CHECK(!store->has_notes(Note::lost_version));
  CHECK(store->note(Note::used_approval, "renewed") == "2");
}

TEST_CASE("a database of format 1 keeps what the engine still uses, and loses the rest") {
  const StateFile file;
  {
    const auto store = file.open();
    Item item = full_item(store->new_key(), "n");
    item.synced->content = "undone in place";
    put(*store, item);
    REQUIRE(store->commit());
  }
  {
    Sqlite sqlite(file.path);
    sqlite.execute("DROP TABLE note; PRAGMA user_version = 1;");
    const std::pair<std::string_view, std::string_view> rows[] = {{"lost_cursor", "c"}, {{"lost a\0b", 8}, "label"},
                                                                  {"resend a", ""},     {"vacated 12ab", "x"},
                                                                  {"withholds", "0"},   {"foreign", "restored"}};
    for (const auto& [name, value] : rows) sqlite.query("REPLACE INTO setting VALUES (?, ?)").bind(name).bind(value).next();
  }
  for (int run = 0; run < 2; ++run) {
    const auto store = file.open();
    CHECK(store->get(2)->synced->fate == Synced::Fate::undone);
    CHECK(store->get(2)->synced->content.empty());
    CHECK(store->setting(Setting::lost_cursor) == "c");
    CHECK(store->note(Note::lost_version, {"a\0b", 3}) == "label");
    CHECK(!store->has_notes(Note::version_to_resend));
    CHECK(!store->flag(Setting::withholds));
    CHECK(store->flag(Setting::is_restored));
  }
  CHECK(!Sqlite(file.path).query("SELECT 1 FROM setting WHERE name = ?").bind("vacated 12ab").next());
}

TEST_CASE("the records of format 1 stay readable") {
  const Item item = full_item(2, "n");
  const std::string hex =
      "000f01097265766973696f6e08636f6e74656e740e72656d6f74652064696765737480e497d012f9ffffffffffffffff010109000d6c6f63"
      "616c206469676573740cf7ffffffffffffffff0100030601010c6f6c6420636f6e74656e740b6f6c6420646967657374f6ffffffffffffff"
      "ff01001e0114151706706c6163650c6e657720636f6e74656e740b6e657720646967657374eeffffffffffffffff0101160002eeffffffff"
      "ffffffff010674686572650c73656e74206469676573741c0113";
  const std::string stored = hex_decode(hex).value_or("");
  CHECK(hex_encode(as_bytes(encode_item(item))) == hex);
  CHECK(decode_item({2, item.id, Queue::changed, kRoot, "n", kMissing,
                     "\xFF"
                     "n",
                     ~0ull},
                    stored) == item);
}

}  // namespace gabion::sync
