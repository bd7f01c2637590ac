// A receipt says that older copies of the drives are useless only when no master key of theirs is left anywhere.
#include "server/rotation/master_key_history.h"

#include <catch2/catch_test_macros.hpp>
#include <map>

#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

struct ToldPlace final : MasterKeyPlace {
  ToldPlace() { told.in_file = true; }
  Result<std::vector<SecretKey>> load(const std::vector<Disk*>&, const RootCredentials&) override {
    return std::vector<SecretKey>();
  }
  Result<void> keep(const std::vector<Disk*>&, const std::vector<SecretKey>&) override { return {}; }
  Custody custody(const std::string&) const override { return told; }
  Custody told;
};

// Two nodes, whose first master key is "a".
struct KeyHistory {
  KeyHistory() { note(); }
  void note() {
    for (const auto& [node, place] : nodes) note_custody(change, "a", node, place);
  }
  void replace_by(const std::string& next) {
    change.set_next(next);
    change.set_step(MasterKeyChange::FORGET);
    for (const auto& [node, place] : nodes) change.add_nodes(node);
    note();
    note_end(change, ++now);
    change.clear_nodes();
    change.set_step(MasterKeyChange::DONE);
  }
  gateway::data::Destruction destroy_under(const std::vector<std::string>& keys) {
    gateway::data::Destruction what;
    what.set_ordered_us(++now);
    for (const std::string& key : keys) what.add_master_keys(key);
    return what;
  }
  std::string state(const gateway::data::Destruction& what) const {
    const auto backups = backups_json(change, what);
    CHECK(backups.contains("unreadableSince") == (text_or_none(backups, "state") == "unreadable"));
    return text_or_none(backups, "state");
  }
  std::map<std::uint32_t, ToldPlace> nodes{{1, {}}, {2, {}}};
  MasterKeyChange change;
  WallMicros now = 0;
};

TEST_CASE("a change of the master key that began before the keys were gone does not count") {
  KeyHistory h;
  const auto before = h.destroy_under({"a"}), during = h.destroy_under({"a", "b"}), unfinished = h.destroy_under({});
  CHECK(h.state(before) == "keyInUse");
  h.replace_by("b");
  CHECK(h.state(before) == "unreadable");
  CHECK(h.state(during) == "keyInUse");
  h.replace_by("c");
  CHECK(h.state(during) == "unreadable");
  CHECK(h.state(unfinished) == "destroying");
}

TEST_CASE("it is never forgotten that one node had the master key on its drives") {
  KeyHistory h;
  h.nodes[2].told.on_drives = true;
  h.note();
  h.nodes[2].told.on_drives = false;
  const auto early = h.destroy_under({"a"});
  h.replace_by("b");
  const auto late = h.destroy_under({"b"});
  h.replace_by("c");
  CHECK(h.state(late) == "unreadable");
  CHECK(backups_json(h.change, late).contains("exceptWithCopiesFromBefore"));
  for (int i = 0; i < 100; ++i) h.replace_by(std::to_string(i));
  CHECK(h.change.lives_size() < 100);
  CHECK(h.state(early) == "keyOnDrives");
}

TEST_CASE("a node that has left still has the master key in its file") {
  KeyHistory h;
  const auto what = h.destroy_under({"a"});
  h.nodes.erase(2);
  h.replace_by("b");
  CHECK(h.state(what) == "keyWithOperators");
}

TEST_CASE("Vault has a master key as long as it has the newest version that wrapped it for any node") {
  KeyHistory h;
  for (auto& [node, place] : h.nodes) {
    place.told.vault_key = "transit";
    place.told.vault_version = 4 - node;
  }
  const auto what = h.destroy_under({"a"});
  h.replace_by("b");
  note_trimmed(h.change, "transit", 3, ++h.now);
  note_trimmed(h.change, "another", 4, ++h.now);
  CHECK(h.state(what) == "keyInVault");
  note_trimmed(h.change, "transit", 4, ++h.now);
  CHECK(h.state(what) == "unreadable");
}

TEST_CASE("Vault's key is trimmed no further than every node has said that it can do without") {
  KeyHistory h;
  for (auto& [node, place] : h.nodes) {
    place.told.vault_key = "transit";
    place.told.vault_version = 1 + node;
  }
  h.note();
  CHECK_FALSE(oldest_needed(h.change).has_value());  // a node may be away
  h.replace_by("b");
  CHECK(oldest_needed(h.change).value() == 2);
  h.change.set_next("c");
  h.change.set_step(MasterKeyChange::FORGET);
  h.change.add_nodes(2);
  h.note();
  CHECK_FALSE(oldest_needed(h.change).has_value());
  h.nodes[1].told.vault_version = 4;
  h.replace_by("c");
  CHECK(oldest_needed(h.change).value() == 3);
}

}  // namespace
}  // namespace gabion::serve
