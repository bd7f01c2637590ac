#include "client/sync/state/migration.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

std::string former_setting(Sqlite& sqlite, std::string_view name) {
  auto query = sqlite.query("SELECT value FROM setting WHERE name = ?");
  return std::string(query.bind(name).next() ? query.text(0) : "");
}

// Format 1 stored a version's fate in place of its content id.
void migrate_base(Synced& base) {
  if (base.content == "left out") base.fate = Synced::Fate::left_out;
  if (base.content == "undone in place") base.fate = Synced::Fate::undone;
  if (base.digest == "no version") {
    base.fate = Synced::Fate::overtaken;
    base.digest.clear();
  }
  if (base.content.find(' ') != std::string::npos) base.content.clear();
}

void migrate_items(Store& store) {
  constexpr std::size_t kPage = 1000;
  for (auto page = store.all(kRoot, kPage); !page.empty(); page = store.all(page.back()->key, kPage)) {
    for (const ItemPtr& before : page) {
      Item item = *before;
      if (item.synced) migrate_base(*item.synced);
      if (item.local && item.local->skip == Skip::withheld) {
        item.local->hold = Hold::unignored;
        item.queue = Queue::changed;
        store.set_flag(Setting::has_withheld, true);
      }
      if (item != *before) store.put(std::make_shared<const Item>(std::move(item)));
    }
  }
}

// A move that waited for the user had no flag. It was only in this list, as "!PATH-SIZE" with the path in hexadecimal.
void keep_moves_withheld(Store& store, const std::string& list) {
  for (const std::string_view word : split(list, ' ')) {
    if (!word.starts_with('!')) continue;
    const std::string path = hex_decode(word.substr(1, word.find('-') - 1)).value_or("");
    ItemPtr found = store.get(kRoot);
    for (const std::string_view name : split(path, '/')) {
      if (found) found = store.at(Side::local, {found->key, std::string(name)});
    }
    if (!found || !found->synced || !found->remote || found->local->place == found->remote->place) continue;
    Item item = *found;
    item.local->hold = Hold::earlier;
    store.put(std::make_shared<const Item>(std::move(item)));
  }
}

void migrate_settings(Sqlite& sqlite, Store& store) {
  constexpr std::pair<Note, std::string_view> kPrefixes[] = {
      {Note::used_approval, "used "},       {Note::replaced_disk, "replaced disk "}, {Note::lost_version, "lost "},
      {Note::version_to_resend, "resend "}, {Note::left_out_version, "left out "},   {Note::restored_rules, "restored rules "}};
  for (const auto& [kind, prefix] : kPrefixes) {
    auto query = sqlite.query(
        "INSERT INTO note SELECT ?1, substr(name, length(?2) + 1), value, 0 FROM setting "
        "WHERE substr(name, 1, length(?2)) = ?2 AND length(value) != 0");
    query.bind(static_cast<std::int64_t>(kind)).bind(prefix).next();
  }
  std::array<std::string, kSettingNames.size()> values;
  for (std::size_t i = 0; i < values.size(); ++i) values[i] = store.setting(static_cast<Setting>(i));
  sqlite.execute("DELETE FROM setting");
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!values[i].empty()) store.set(static_cast<Setting>(i), values[i]);
  }
  store.set_flag(Setting::withholds, store.setting(Setting::withholds) == "1");
  store.set_flag(Setting::is_restored, store.setting(Setting::is_foreign) == "restored");
}

}  // namespace

void migrate_to_format_2(Sqlite& sqlite, Store& store) {
  sqlite.execute(
      "CREATE TABLE note(kind INTEGER, key BLOB, value BLOB NOT NULL, days INTEGER NOT NULL, PRIMARY KEY(kind, key)) "
      "WITHOUT ROWID; PRAGMA user_version = 2;");
  migrate_items(store);
  keep_moves_withheld(store, former_setting(sqlite, "withheld"));
  migrate_settings(sqlite, store);
}

}  // namespace gabion::sync
