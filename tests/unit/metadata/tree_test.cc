// Disks in the state machine: random commands against the invariants and against a flat bucket, and the limits.
#include <algorithm>
#include <random>

#include "metadata/level.h"
#include "metadata/state/replay_levels.h"
#include "tests/unit/metadata/random_commands.h"
#include "tests/unit/metadata/tree_checks.h"

namespace gabion::metadata::test {
namespace {

Command move_node(BucketId disk, const std::string& from, const std::string& to) {
  Command command;
  command.mutable_move_node()->set_bucket(disk);
  command.mutable_move_node()->set_source(from);
  command.mutable_move_node()->set_key(to);
  return command;
}

struct DiskWorld {
  DiskWorld() {
    group.apply(raise_level(kLevelDisks));
    disk = create("disk");
  }

  BucketId create(const std::string& name, bool is_disk = true) {
    Command command = create_bucket(name);
    command.mutable_create_bucket()->set_disk(is_disk);
    command.mutable_create_bucket()->set_versioning(VERSIONING_ENABLED);
    return group.apply(command).bucket().id();
  }

  Result<TreeEntry> find(const std::string& path) const {
    TRY(const TreePage page, reads::tree(group.state(), tree_read(disk, TREE_FIND, path), ReadMode::wait));
    return page.subject();
  }

  std::vector<std::string> paths(TreeRead read, const std::string& text = {}) const {
    TreeRequest request = tree_read(disk, read);
    request.set_text(text);
    std::vector<std::string> out;
    for (const TreeEntry& entry : all_entries(group, request)) out.push_back(entry.path());
    std::ranges::sort(out);
    return out;
  }

  std::vector<ListedVersion> versions(BucketId bucket, const std::string& prefix = {}, std::size_t limit = 2) const {
    std::vector<ListedVersion> out;
    ListVersionsRequest request;
    request.bucket = bucket;
    request.prefix = prefix;
    request.limit = limit;
    for (bool more = true; more;) {
      const VersionPage page = reads::list_versions(group.state(), request).value();
      out.insert(out.end(), page.versions.begin(), page.versions.end());
      more = page.truncated;
      request.key_marker = page.next_key_marker;
      request.version_marker = page.next_version_marker;
    }
    return out;
  }

  std::vector<std::string> listing(BucketId bucket, ListRequest request) const {
    std::vector<std::string> out;
    request.bucket = bucket;
    for (bool more = true; more;) {
      const ObjectPage page = reads::list_objects(group.state(), request).value();
      for (const ListedObject& object : page.objects) out.push_back(object.key + " " + object.etag);
      out.insert(out.end(), page.common_prefixes.begin(), page.common_prefixes.end());
      more = page.truncated;
      request.after = page.last;
    }
    return out;
  }

  GroupMachine group;
  BucketId disk = 0;
};

// Few names, which sort on both sides of the slash, so that commands collide.
struct RandomPaths {
  bool chance(unsigned percent) { return random() % 100 < percent; }
  std::string path(bool is_folder) {
    static constexpr const char* kNames[] = {"a", "a.b", "a0", "b"};
    std::string out = kNames[random() % 4];
    while (out.size() < 9 && chance(55)) out.append("/").append(kNames[random() % 4]);
    return is_folder ? out + "/" : out;
  }
  template <class Items>
  const auto& pick(const Items& items) {
    return items[random() % items.size()];
  }
  std::mt19937_64 random;
};

Command random_write(RandomPaths& paths, BucketId disk, int serial) {
  const bool is_folder = paths.chance(25);
  Command command = put(disk, paths.path(is_folder), is_folder ? "" : std::to_string(serial));
  Version& version = *command.mutable_put_object()->mutable_version();
  if (paths.chance(30)) version.mutable_entry()->set_node(std::string(16, static_cast<char>(paths.random() % 20)));
  command.mutable_put_object()->set_new_folder(paths.chance(50));
  if (!is_folder && paths.chance(50)) {
    version.mutable_checksum()->set_algorithm(SHA256);
    version.mutable_checksum()->set_value(std::string(32, static_cast<char>(paths.random() % 3)));
  }
  return command;
}

Command random_change(RandomPaths& paths, const DiskWorld& w, int serial) {
  const std::vector<ListedVersion> versions = w.versions(w.disk, {}, 1000);
  if (versions.empty() || paths.chance(35)) return random_write(paths, w.disk, serial);
  const ListedVersion& version = paths.pick(versions);
  std::string path = version.key;
  if (paths.chance(40)) {
    if (paths.chance(50)) path = path.substr(0, path.find('/') == std::string::npos ? path.size() : path.find('/') + 1);
    Command command = move_node(w.disk, path, paths.path(tree::is_folder(path)));
    command.mutable_move_node()->set_keeps_folder(paths.chance(50));
    return validate(command) ? command : random_write(paths, w.disk, serial);
  }
  Command command = remove(w.disk, path);
  DeleteObject& removal = *command.mutable_delete_object();
  if (paths.chance(45)) removal.set_version_id(version.version_id);
  removal.set_keeps_folder(paths.chance(30));
  if (paths.chance(50)) removal.set_deletion(std::string(16, static_cast<char>(paths.random() % 2)));
  return command;
}

// Keeps a folder, deletes one as the disk API does, purges a version, or restores a buried file.
Command random_level_3_change(RandomPaths& paths, const DiskWorld& w, int serial) {
  TreeRequest request = tree_read(w.disk, TREE_TRASH);
  request.set_with_buried(true);
  const std::vector<TreeEntry> trash = all_entries(w.group, request);
  const auto buried = std::ranges::find_if(trash, [&](const TreeEntry& it) {
    return it.marker().entry().superseded_us() != 0 || (it.has_marker() && paths.chance(10));
  });
  Command command = random_change(paths, w, serial);
  if (buried != trash.end() && paths.chance(30)) {
    command = move_node(w.disk, buried->path(), paths.chance(40) ? buried->path() : paths.path(false));
    command.mutable_move_node()->set_restored_marker(buried->marker().sequence());
  } else if (const auto folder = w.find(paths.path(true)); folder && paths.chance(50)) {
    ChangeVersion& change = *command.mutable_change_version();
    change.set_bucket(w.disk);
    change.set_key(folder->path());
    change.set_keep_folder(folder->state().node());
  } else if (command.has_delete_object()) {
    DeleteObject& removal = *command.mutable_delete_object();
    removal.set_purges(removal.has_version_id() && paths.chance(50));
    removal.set_if_empty(!removal.deletion().empty());
  }
  command.set_time_us(1'000'000 + serial);
  return command;
}

std::multiset<std::uint64_t> contents_of(const KvStore& store, BucketId disk) {
  std::multiset<std::uint64_t> out;
  for (const auto& [key, versions] : stored_tree(store, disk)) {
    for (const Version& version : versions) {
      if (version.entry().content() != 0) out.insert(version.entry().content());
    }
  }
  return out;
}

// For each path below the folder, the commands that restore its rows into `disk`, the current one first.
void add_restores(const StoredTree& stored, BucketId disk, std::uint64_t folder, const std::string& path,
                  const std::vector<DiskEntry>& above, std::vector<std::vector<Command>>& out) {
  for (const auto& [key, versions] : stored) {
    if (tree::folder_in(key) != folder) continue;
    const std::string full = path + std::string(tree::name_in(key));
    std::vector<Command> commands;
    for (const Version& version : versions) {
      if (tree::is_hidden(version)) continue;
      PutObject& op = *commands.emplace_back(put(disk, full, std::string(version.size(), 'x'))).mutable_put_object();
      *op.mutable_version() = version;
      op.mutable_imported()->set_original(true);
      op.mutable_imported()->mutable_folders()->Add(above.begin(), above.end());
    }
    out.push_back(std::move(commands));
    if (!tree::is_folder(key)) continue;
    std::vector<DiskEntry> folders = above;
    folders.push_back(versions.front().entry());
    add_restores(stored, disk, folders.back().folder(), full, folders, out);
  }
}

std::vector<std::string> description_of(const DiskWorld& w) {
  std::vector<std::string> out;
  for (const ListedVersion& it : w.versions(w.disk, {}, 1000)) {
    out.push_back(fmt::format("{} {} {} {} {}", it.key, it.version_id, it.modified, it.superseded, it.etag));
  }
  for (const TreeEntry& it : all_entries(w.group, tree_read(w.disk, TREE_NODES))) {
    out.push_back(fmt::format("{} {} {}", it.state().node(), it.state().parent(), it.state().name()));
  }
  return out;
}

TEST_CASE("from level 2 on, a folder notes when its children change, and attributes advance while the clock is behind") {
  for (const Level level : {kLevelDisks, kLevelRights}) {
    DiskWorld w;
    w.group.apply(raise_level(level));
    REQUIRE(w.group.apply(put(w.disk, "docs/a", "1")).outcome() == APPLIED);
    CHECK((w.find("docs/")->version().entry().children_changed_us() != 0) == (level == kLevelRights));

    Command change;
    change.mutable_change_version()->set_bucket(w.disk);
    change.mutable_change_version()->set_key("docs/a");
    change.mutable_change_version()->mutable_attributes()->set_content_type("text/plain");
    change.set_time_us(2'000'000);
    const std::uint64_t first = w.group.apply(change).version().posted_us();
    change.set_time_us(1'000'000);
    CHECK(w.group.apply(change).version().posted_us() == first + (level == kLevelRights ? 1 : 0));
    change.mutable_change_version()->set_if_posted_us(first);
    CHECK(w.group.apply(change).outcome() == STALE);
  }
}

}  // namespace

TEST_CASE("random commands keep a disk's tree, indexes and feed consistent, and a refusal changes nothing") {
  std::map<Outcome, int> outcomes;
  int restored = 0;
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    DiskWorld w;
    const bool has_level_3 = seed >= 12;
    if (has_level_3) w.group.apply(raise_level(kLevelSeenDeletions));
    RandomPaths paths{std::mt19937_64(seed)};
    FeedReplica replica;
    std::vector<NodeState> seen;
    for (int i = 0; i < 150; ++i) {
      const Command command = has_level_3 ? random_level_3_change(paths, w, i) : random_change(paths, w, i);
      const RowMap before = rows_below(w.group.store(), Table::objects, keys::rows_from(w.disk, {}));
      const auto contents = contents_of(w.group.store(), w.disk);
      const Outcome outcome = w.group.outcome(command);
      CAPTURE(i, outcome, command.op_case());
      ++outcomes[outcome];
      restored += outcome == APPLIED && command.move_node().has_restored_marker() ? 1 : 0;
      if (outcome != APPLIED) REQUIRE(rows_below(w.group.store(), Table::objects, keys::rows_from(w.disk, {})) == before);
      if (!command.delete_object().has_version_id())
        REQUIRE(std::ranges::includes(contents_of(w.group.store(), w.disk), contents));
      REQUIRE(check_tree(w.group, w.disk) == w.group.totals().objects);
      replica.follow(w.group, w.disk);
      if (!replica.nodes.empty()) seen.push_back(std::next(replica.nodes.begin(), i % std::ssize(replica.nodes))->second);
    }
    check_references(w.group.store());

    // Every version that is still stored is found from any state that had it, and is read by the path and id that it has now.
    const auto contents = contents_of(w.group.store(), w.disk);
    for (const NodeState& state : seen) {
      if (state.is_folder()) continue;
      TreeRequest request = tree_read(w.disk, TREE_CONTENT);
      *request.mutable_state() = state;
      const std::vector<TreeEntry> found = all_entries(w.group, request);
      REQUIRE(found.size() == contents.count(state.content()));
      for (const TreeEntry& entry : found) {
        const auto read = reads::version(w.group.state(), w.disk, entry.path(), entry.version().version_id(),
                                         Metadata::With::manifest, ReadMode::wait);
        REQUIRE(read.value().version.entry().content() == state.content());
      }
    }

    // A tool that deletes whatever the version listing shows empties the disk.
    for (int pass = 0; pass < 5; ++pass) {
      for (const ListedVersion& version : w.versions(w.disk)) {
        Command command = remove(w.disk, version.key);
        command.mutable_delete_object()->set_version_id(version.version_id);
        w.group.apply(command);
      }
    }
    REQUIRE(check_tree(w.group, w.disk) == 0);
    for (const BucketUsage& usage : reads::usage(w.group.store(), {}, 10).value()) {
      for (const ClassUsage& of_class : usage.classes()) CHECK(of_class.objects() + of_class.bytes() == 0);
    }
    CHECK(w.group.outcome(delete_bucket("disk")) == APPLIED);
  }
  for (const Outcome outcome : {APPLIED, NAME_TAKEN, NODE_MISMATCH, NO_SUCH_KEY}) CHECK(outcomes[outcome] > 5);
  CHECK(restored > 5);
}

// Adds the stamp of each live folder, by node, with a description of all that is below it.
std::string add_stamped(const DiskWorld& w, const std::string& path, std::map<std::string, std::string>& contents_by_stamp) {
  TreeRequest request = tree_read(w.disk, TREE_CHILDREN, path);
  request.set_with_stamps(true);
  const TreePage page = reads::tree(w.group.state(), request, ReadMode::wait).value();
  std::string contents;
  for (const TreeEntry& entry : page.entries()) {
    const NodeState& state = entry.state();
    contents += state.name() + state.node() + std::to_string(state.content()) + "{";
    if (state.is_folder()) contents += add_stamped(w, entry.path(), contents_by_stamp);
    contents += "}";
  }
  const std::string stamp = page.subject().state().node() + page.subject().stamp();
  REQUIRE(contents_by_stamp.try_emplace(stamp, contents).first->second == contents);
  return contents;
}

TEST_CASE("a folder never has the same stamp for different contents, also if it is older than stamps") {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    DiskWorld w;
    w.group.apply(raise_level(kLevelSeenDeletions));
    RandomPaths paths{std::mt19937_64(seed)};
    std::map<std::string, std::string> contents_by_stamp;
    for (int i = 0; i < 40; ++i) w.group.apply(random_level_3_change(paths, w, i));
    w.group.apply(raise_level(kLevelFolderStamps));
    for (int i = 40; i < 150; ++i) {
      CAPTURE(i);
      add_stamped(w, {}, contents_by_stamp);
      w.group.apply(random_level_3_change(paths, w, i));
      check_tree(w.group, w.disk);
    }
    CHECK(contents_by_stamp.size() > 20);
  }
}

TEST_CASE("a disk that is restored row by row has the same nodes, versions and trash, in whatever order the paths come") {
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    DiskWorld from, to;
    RandomPaths paths{std::mt19937_64(seed)};
    for (int i = 0; i < 150; ++i) from.group.apply(random_change(paths, from, i));
    std::vector<std::vector<Command>> keys;
    add_restores(stored_tree(from.group.store(), from.disk), to.disk, tree::kRootFolder, {}, {}, keys);
    if (seed % 2 == 1) std::ranges::shuffle(keys, paths.random);

    FeedReplica replica;
    for (const std::vector<Command>& versions : keys) {
      if (versions.size() > 1) REQUIRE(to.group.apply(versions.back()).detail() == "order");
      for (const Command& command : versions) {
        CAPTURE(command.put_object().key());
        REQUIRE(to.group.outcome(command) == APPLIED);
        REQUIRE(to.group.apply(command).detail() == "loaded");
        REQUIRE(check_tree(to.group, to.disk) == to.group.totals().objects);
        replica.follow(to.group, to.disk);
      }
    }
    CHECK(description_of(to) == description_of(from));
    CHECK(to.paths(TREE_TRASH) == from.paths(TREE_TRASH));
    CHECK(contents_of(to.group.store(), to.disk) == contents_of(from.group.store(), from.disk));
    for (int i = 0; i < 50; ++i) {
      to.group.apply(random_change(paths, to, i));
      REQUIRE(check_tree(to.group, to.disk) == to.group.totals().objects);
      replica.follow(to.group, to.disk);
    }
    check_references(to.group.store());
  }
}

TEST_CASE("a disk is listed and read as a flat bucket that got the same commands") {
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    CAPTURE(seed);
    DiskWorld w;
    const BucketId flat = w.create("flat", false);
    RandomPaths paths{std::mt19937_64(seed)};
    for (int i = 0; i < 120; ++i) {
      const std::string path = paths.path(paths.chance(20));
      const bool deletes = w.group.object(flat, path).has_value() && paths.chance(70);
      const auto command = [&](BucketId bucket) {
        Command out = deletes ? remove(bucket, path) : put(bucket, path, tree::is_folder(path) ? "" : std::to_string(i));
        if (deletes) out.mutable_delete_object()->set_versioning(VERSIONING_ENABLED);
        if (!deletes) out.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
        return out;
      };
      if (w.group.outcome(command(w.disk)) == APPLIED) w.group.apply(command(flat));

      ListRequest request;
      request.prefix = paths.path(true).substr(0, paths.random() % 5);
      request.delimiter = paths.chance(50) ? "/" : paths.chance(50) ? "." : "";
      request.after = paths.chance(50) ? paths.path(paths.chance(30)) : "";
      request.limit = 1 + paths.random() % 4;
      CAPTURE(i, request.prefix, request.delimiter, request.after);
      REQUIRE(w.listing(w.disk, request) == w.listing(flat, request));
      const std::string asked = paths.path(paths.chance(30));
      REQUIRE(w.group.object(w.disk, asked).has_value() == w.group.object(flat, asked).has_value());
    }
    // A folder has only its newest row.
    const auto history = [&](BucketId bucket) {
      std::vector<std::string> out;
      for (const ListedVersion& version : w.versions(bucket)) {
        if (version.current || !tree::is_folder(version.key)) out.push_back(version.key + " " + version.etag);
      }
      return out;
    };
    CHECK(history(w.disk) == history(flat));
    CHECK(history(w.disk).size() > 30);
  }
}

TEST_CASE("moving a folder changes a number of rows that does not depend on what is in it") {
  DiskWorld w;
  for (int i = 0; i < 200; ++i) w.group.apply(put(w.disk, "old/deep/" + std::to_string(i), "x"));
  const std::string node = w.find("old/deep/7").value().state().node();
  const RowMap before = rows_below(w.group.store(), Table::objects, keys::rows_from(w.disk, {}));
  REQUIRE(w.group.outcome(move_node(w.disk, "old/", "new/")) == APPLIED);
  const RowMap after = rows_below(w.group.store(), Table::objects, keys::rows_from(w.disk, {}));
  RowMap changed;
  std::ranges::set_symmetric_difference(before, after, std::inserter(changed, changed.end()));
  CHECK(changed.size() == 2);
  CHECK(w.find("new/deep/7").value().state().node() == node);
  CHECK(w.find("old").error().code == Errc::not_found);
}

TEST_CASE("a move is refused if it makes a cycle or a path of more than 1024 bytes") {
  DiskWorld w;
  const std::string name(250, 'n');
  w.group.apply(put(w.disk, "a/" + name + "/" + name + "/" + name + "/" + name, "x"));  // 1005 bytes
  CHECK(validate(move_node(w.disk, "a/", "a/b/")).error().code == Errc::invalid);
  CHECK(w.group.outcome(move_node(w.disk, "a/", std::string(21, 'b') + "/")) == PATH_TOO_LONG);
  CHECK(w.group.outcome(move_node(w.disk, "a/", std::string(20, 'b') + "/")) == APPLIED);
  for (const char* path : {"a//b", "/a", "a/../b", "./a", "/"}) CHECK_FALSE(validate(put(w.disk, path, "")).has_value());
}

TEST_CASE("a file takes its newest 1,000 versions along, and the others stay in the trash") {
  DiskWorld w;
  for (int i = 0; i < 1003; ++i) w.group.apply(put(w.disk, "old", std::to_string(i)));
  REQUIRE(w.group.outcome(move_node(w.disk, "old", "new")) == APPLIED);
  CHECK(w.versions(w.disk, "new", 1000).size() == 1000);
  CHECK(w.versions(w.disk, "old").size() == 3 + 1);
  CHECK(w.paths(TREE_TRASH) == std::vector<std::string>{"old"});
  CHECK(check_tree(w.group, w.disk) == 1004);
}

TEST_CASE("a file that an older one replaces counts as superseded at the move") {
  DiskWorld w;
  w.group.apply(put(w.disk, "older", "1"));
  const std::string node = w.group.apply(put(w.disk, "newer", "2")).version().entry().node();
  Command command = move_node(w.disk, "older", "newer");
  command.set_time_us(5000);
  CHECK(w.group.apply(command).version().entry().node() == node);
  CHECK(w.versions(w.disk).at(1).superseded == 5000);
}

TEST_CASE("only a restore gives a deleted folder its id back") {
  DiskWorld w;
  w.group.apply(put(w.disk, "shared/a", "1"));
  const std::string node = w.find("shared").value().state().node();
  Command undelete = remove(w.disk, "shared/a");
  undelete.mutable_delete_object()->set_version_id(w.group.apply(undelete).version().version_id());
  undelete.mutable_delete_object()->set_undeletes(true);
  CHECK(w.paths(TREE_TRASH) == std::vector<std::string>{"shared/"});
  REQUIRE(w.group.outcome(undelete) == APPLIED);
  CHECK(w.find("shared").value().state().node() == node);

  // The same flag cannot erase a version.
  undelete.mutable_delete_object()->set_version_id(w.find("shared/a").value().version().version_id());
  CHECK(w.group.outcome(undelete) == STALE);
  w.group.apply(remove(w.disk, "shared/a"));
  w.group.apply(put(w.disk, "shared/private", "2"));
  CHECK(w.find("shared").value().state().node() != node);
}

TEST_CASE("a command with a token is applied once, and its result can be read") {
  DiskWorld w;
  Command command = put(w.disk, "a", "1");
  command.set_token(std::string(16, 't'));
  const std::uint64_t sequence = w.group.apply(command).version().sequence();
  CHECK(w.group.outcome(command) == REPEATED);
  TreeRequest request = tree_read(w.disk, TREE_RESULT);
  request.set_text(command.token());
  CHECK(reads::tree(w.group.state(), request, ReadMode::wait).value().result().version().sequence() == sequence);
}

TEST_CASE("a search ignores case, accents and Unicode normalization") {
  DiskWorld w;
  for (const char* path : {"R\u00e9sum\u00e9.PDF", "x/re\u0301sume\u0301s/", "x/gone resume", "x/STRASSE", "\u62a5\u544a.txt"}) {
    w.group.apply(put(w.disk, path, ""));
  }
  w.group.apply(remove(w.disk, "x/gone resume"));
  const std::vector<std::string> both{"R\u00e9sum\u00e9.PDF", "x/re\u0301sume\u0301s/"};
  CHECK(w.paths(TREE_SEARCH, "resume") == both);
  CHECK(w.paths(TREE_SEARCH, "R\u00c9SUM") == both);
  CHECK(w.paths(TREE_SEARCH, "stra\u00dfe") == std::vector<std::string>{"x/STRASSE"});
  CHECK(w.paths(TREE_SEARCH, "\u544a").size() == 1);
  CHECK(w.paths(TREE_SEARCH, "\u0301").empty());
}

TEST_CASE("trimming leaves a mark that expires earlier cursors and moments, but not that of an idle reader") {
  DiskWorld w;
  std::vector<std::uint64_t> sequences;
  for (const WallMicros time : {100, 200, 300}) {
    Command command = put(w.disk, "a", "x");
    command.set_time_us(time);
    sequences.push_back(w.group.apply(command).version().sequence());
  }
  const auto at = [&](WallMicros time) -> Result<std::uint64_t> {
    TreeRequest request = tree_read(w.disk, TREE_MOMENT);
    request.set_time_us(time);
    TRY(const TreePage page, reads::tree(w.group.state(), request, ReadMode::wait));
    return page.next().number();
  };
  const auto trim = [&](WallMicros before) {
    Command command;
    command.mutable_trim_journal()->set_before_us(1000);
    command.mutable_trim_journal()->set_disks_before_us(before);
    command.mutable_trim_journal()->set_limit(10);
    w.group.apply(command);
    return reads::journal(w.group.state(), w.disk, 0, 10).value();
  };
  CHECK(at(99).value() == 0);
  CHECK(at(200).value() == sequences[1]);
  CHECK(at(299).value() == sequences[1]);
  CHECK(trim(0).entries.size() == 3);
  CHECK(trim(250).trimmed == sequences[1]);
  CHECK(at(150).error().code == Errc::not_found);
  CHECK(at(250).value() == sequences[1]);
  const JournalPage idle = trim(1000);
  CHECK(idle.trimmed == sequences[2]);
  CHECK(idle.head == sequences[2]);
}

TEST_CASE("a split lies between disks, and each group keeps only the indexes of its own") {
  DiskWorld w;
  const BucketId second = w.create("second");
  RandomPaths paths{std::mt19937_64(1)};
  for (int i = 0; i < 40; ++i) {
    for (const BucketId disk : {w.disk, second}) w.group.apply(random_write(paths, disk, i));
  }
  w.group.apply(put(second, "zz", "x"));
  w.group.apply(move_node(second, "zz", "moved"));
  CHECK_FALSE(validate(GroupMachine::split_range(1, keys::rows_from(second, "a"))).has_value());
  GroupMachine child = w.group.split(1, keys::rows_from(second, {}));
  w.group.trim(7);
  child.trim(7);
  CHECK(check_tree(w.group, w.disk) == w.group.totals().objects);
  CHECK(check_tree(child, second) == child.totals().objects);
  CHECK(check_tree(w.group, second) == 0);
  CHECK(check_tree(child, w.disk) == 0);
  CHECK(reads::tree(w.group.state(), tree_read(second, TREE_NODES), ReadMode::wait).error().code == Errc::moved);
  FeedReplica().follow(child, second);
}

TEST_CASE("there are no disks below their level") {
  GroupMachine group;
  Command command = create_bucket("disk");
  command.mutable_create_bucket()->set_disk(true);
  CHECK(group.apply(command).detail() == "level");
}

}  // namespace gabion::metadata::test
