// A synced folder: inodes that are reused, coarse timestamps, watches that lose events, and power cuts that undo what was not
// flushed. With `is_windows` it ignores case, has no executable bit, replaces a file in two steps, and refuses to read or move
// what a program has open.
#pragma once

#include <optional>
#include <set>

#include "client/sync/files.h"
#include "client/sync/names.h"
#include "tests/sim/sync/model.h"

namespace gabion::sync::sim {

class SimFolder final : public Replica, public Files {
 public:
  explicit SimFolder(Environment& environment)
      : has_inodes(!environment.chance(8)), is_coarse(environment.chance(15)), environment_(environment) {
    environment.sizes_repeat &= has_inodes;
  }

  // The user
  void create(Number parent, const std::string& name, Kind kind, Token token) override {
    Node& node = add(parent, name, kind, new_identity());
    if (kind == Kind::file) set_content(node, token, static_cast<std::uint64_t>(token), time(environment_.wall_ns()));
    user_changed(parent);
  }
  void write(Number file, Token token, How how) override {
    Node& node = *nodes.find(file);
    if (how == How::by_rename) node.stamp.identity = new_identity();
    // Only the change time shows a write that keeps the size and the modification time.
    const bool keeps_time = how == How::keeping_time && node.stamp.ctime_ns != time(environment_.wall_ns());
    const bool keeps_size = environment_.sizes_repeat && (keeps_time || environment_.chance(50));
    set_content(node, token, keeps_size ? node.stamp.size : static_cast<std::uint64_t>(token),
                keeps_time && !is_coarse ? node.stamp.attributes.mtime_ns : time(environment_.wall_ns()));
    user_changed(node.parent);
  }
  void set_attributes(Number file, Attributes attributes) override {
    Node& node = *nodes.find(file);
    stamp(node, attributes);
    user_changed(node.parent);
  }
  void move(Number number, Number parent, const std::string& name) override {
    user_changed(nodes.find(number)->parent);
    rename(*nodes.find(number), parent, name);
    user_changed(parent);
  }
  void remove(Number number) override {
    user_changed(nodes.find(number)->parent);
    nodes.erase(number);
  }

  // The client
  bool has_executable_bit() const override { return !is_windows; }
  bool is_same_name(std::string_view a, std::string_view b) const override {
    return is_windows ? equals_ignoring_case(a, b) : a == b;
  }

  Result<Identity> check_root() override {
    if (!is_mounted) return Error(Errc::not_found, "not mounted");
    finish_replacement();
    return marker_;
  }

  Result<std::vector<Entry>> list(const Seen& folder, Key key) override {
    environment_.interrupt();
    ++listings;
    std::vector<Entry> entries;
    if (!is_mounted && folder.path.empty()) return entries;
    TRY(const Node* node, find(folder));
    if (node->number == unreadable) return Error(Errc::denied, "permission denied");
    watches_[node->number] = key;
    for (const Node& child : nodes.all) {
      if (child.parent != node->number) continue;
      entries.push_back({child.name, child.kind, child.kind == Kind::other ? Skip::symlink : Skip::none,
                         is_windows && child.kind == Kind::file, child.stamp});
    }
    return entries;
  }

  bool has_one_link(const Seen& file) override { return find(file).has_value(); }
  LocalChanges take_changes() override { return std::exchange(changes_, {}); }
  Result<std::unique_ptr<FileReader>> open(const Seen&) override { throw Violation("only jobs read files"); }
  Result<std::unique_ptr<StagedWriter>> stage(const std::string&, std::uint64_t) override {
    throw Violation("only jobs write files");
  }
  void discard(const Staged& staged) override { staged_.erase(staged.name); }

  Result<Stamp> make_folder(const Seen& parent, const std::string& name) override {
    begin_change();
    TRY(const Number folder, free_place(parent, name));
    return end_change(add(folder, name, Kind::folder, new_identity()));
  }
  Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) override {
    begin_change();
    TRY(const Number folder, free_place(parent, name));
    return fill(add(folder, name, Kind::file, {}), staged, attributes);
  }
  Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file) override {
    begin_change();
    TRY(Node * node, find_closed(file));
    if (is_windows && environment_.faults.crashes > 0 && environment_.chance(25))
      crash_between_renames(*node, staged, attributes);
    return fill(*node, staged, attributes);
  }
  Result<Stamp> set_attributes(const Seen& file, Attributes attributes) override {
    begin_change();
    TRY(Node * node, find_closed(file));
    stamp(*node, attributes);
    return end_change(*node);
  }
  Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name) override {
    begin_change();
    TRY(Node * node, find_closed(entry));
    TRY(const Number folder, free_place(parent, name, node->number));
    if (nodes.is_within(folder, node->number)) return Error(Errc::conflict, "into itself");
    notify(node->parent);
    rename(*node, folder, name);
    return end_change(*node);
  }
  Result<> set_aside(const Seen& file) override { return remove(file); }

  Result<> remove(const Seen& entry) override {
    begin_change();
    TRY(const Node* node, find_closed(entry));
    if (nodes.has_children(node->number)) return Error(Errc::conflict, "not empty");
    notify(node->parent);
    nodes.erase(node->number);
    ++deletions;
    environment_.interrupt();
    return {};
  }
  Result<> flush() override {
    environment_.interrupt();
    durable_.reset();
    unflushed_.clear();
    return {};
  }

  // The client's jobs
  Result<Token> read(Seen file) {
    file.stamp.attributes.executable &= !is_windows;
    TRY(const Node* node, find_closed(file));
    return node->token;
  }
  Result<Staged> download(const Node& remote) {
    if (!is_mounted || environment_.chance(environment_.faults.full)) return Error(Errc::exhausted, "no space");
    Staged staged{std::to_string(++environment_.numbers), new_identity()};
    Node& file = staged_[staged.name] = remote;
    file.number = environment_.numbers;
    file.stamp.identity = staged.identity;
    unflushed_.insert(file.number);
    return staged;
  }

  // Accidents
  void end_process() {
    watches_.clear();
    changes_ = {};
    staged_.clear();
  }
  void cut_power() {
    if (durable_ && environment_.chance(50)) nodes = *durable_;
    for (Node& node : nodes.all) {
      if (unflushed_.contains(node.number)) set_content(node, kGarbage, 0, node.stamp.attributes.mtime_ns);
    }
    durable_.reset();
    unflushed_.clear();
  }
  void report_lost_events() { changes_.everything |= std::exchange(has_lost_events_, false); }
  void replace_with_copy(const Nodes& snapshot) {
    nodes = snapshot;
    for (Node& node : nodes.all) node.stamp.identity = new_identity();
    marker_.inode += 1;
    durable_.reset();
    watches_.clear();
  }
  void user_changed(Number folder) {
    durable_.reset();
    notify(folder);
  }
  bool has_events() const { return !changes_.folders.empty() || changes_.everything; }

  const bool has_inodes;
  const bool is_coarse;
  bool is_windows = false;
  bool is_mounted = true;
  Number unreadable = kNone;
  int deletions = 0;  // by the client
  int changes = 0;    // that the client has attempted
  int listings = 0;

 private:
  std::int64_t time(std::int64_t ns) const { return is_coarse ? ns - ns % 2'000'000'000 : ns - ns % 4'000'000 + 1; }

  // The lowest free inode number, as on ext4.
  Identity new_identity() {
    if (!has_inodes) return {};
    if (is_windows) return {static_cast<std::uint64_t>(++environment_.numbers), 0};  // NTFS has a sequence number in the id
    const auto is_used = [&](std::uint64_t inode) {
      return std::ranges::any_of(nodes.all, [&](const Node& node) { return node.stamp.identity.inode == inode; }) ||
             std::ranges::any_of(staged_, [&](const auto& file) { return file.second.stamp.identity.inode == inode; });
    };
    std::uint64_t inode = 1 + environment_.below(16);
    while (is_used(inode)) ++inode;
    return {inode, ++environment_.numbers};
  }

  Node& add(Number parent, const std::string& name, Kind kind, Identity identity) {
    return nodes.all.emplace_back(Node{++environment_.numbers, parent, name, kind, 0, {identity, 0, 0, {}}, {}});
  }
  void stamp(Node& node, Attributes attributes) const {
    node.stamp.attributes = {is_coarse ? time(attributes.mtime_ns) : attributes.mtime_ns, attributes.executable && !is_windows};
    node.stamp.ctime_ns = time(environment_.wall_ns());
  }
  void set_content(Node& node, Token token, std::uint64_t size, std::int64_t mtime_ns) {
    unflushed_.erase(token == kGarbage ? kNone : node.number);
    node.token = token;
    node.stamp.size = size;
    stamp(node, {mtime_ns, node.stamp.attributes.executable});
  }
  void rename(Node& node, Number parent, const std::string& name) const {
    node.parent = parent;
    node.name = name;
    if (node.kind == Kind::file) stamp(node, node.stamp.attributes);
  }

  Result<Node*> find(const Seen& seen) {
    Node* node = is_mounted ? nodes.resolve(seen.path) : nullptr;
    if (node == nullptr || node->kind != seen.kind || (node->number != kTop && node->stamp != seen.stamp)) {
      return Error(Errc::conflict, "changed");
    }
    if (node->number != unreadable && unreadable != kNone && nodes.is_within(node->number, unreadable)) {
      return Error(Errc::denied, "permission denied");
    }
    return node;
  }
  // A file stays open for several attempts, and holds the folders above it too.
  Result<Node*> find_closed(const Seen& seen) {
    TRY(Node * node, find(seen));
    if (!is_windows || environment_.faults.open_file == 0) return node;
    if (environment_.chance(environment_.faults.open_file)) open_ = nodes.all[environment_.below(nodes.all.size())].number;
    if (nodes.find(open_) != nullptr && nodes.is_within(open_, node->number)) return Error(Errc::conflict, "in use");
    return node;
  }
  [[noreturn]] void crash_between_renames(const Node& old, const Staged& staged, Attributes attributes) {
    Node download = staged_.at(staged.name);
    download.name = old.name;
    stamp(download, attributes);
    replacing_.emplace(nodes.path(*nodes.find(old.parent)), download);
    nodes.erase(old.number);
    durable_.reset();
    --environment_.faults.crashes;
    throw Crash();
  }
  void finish_replacement() {
    if (!replacing_) return;
    auto [path, download] = *std::exchange(replacing_, std::nullopt);
    const Node* folder = nodes.resolve(path);
    if (folder == nullptr || folder->kind != Kind::folder || nodes.namesake(folder->number, download.name)) return;
    download.parent = folder->number;
    nodes.all.push_back(download);
  }
  Result<Number> free_place(const Seen& parent, const std::string& name, Number self = kNone) {
    require(is_valid_name(name), "I11: a name that leaves its folder");
    TRY(const Node* folder, find(parent));
    if (folder->number == unreadable) return Error(Errc::denied, "permission denied");
    if (nodes.at(folder->number, name)) return Error(Errc::conflict, "taken");
    if (is_windows && nodes.namesake(folder->number, name, self)) return Error(Errc::invalid, "differs in case");
    if (environment_.chance(environment_.faults.full)) return Error(Errc::exhausted, "no space");
    return folder->number;
  }
  Stamp fill(Node& node, const Staged& staged, Attributes attributes) {
    const Node file = staged_.extract(staged.name).mapped();
    node.number = file.number;
    node.token = file.token;
    node.stamp = file.stamp;
    stamp(node, attributes);
    return end_change(node);
  }

  void begin_change() {
    ++changes;
    environment_.interrupt();
    if (!durable_ && environment_.faults.crashes > 0) durable_ = nodes;
  }
  Stamp end_change(const Node& node) {
    const Stamp result = node.stamp;
    notify(node.parent);
    environment_.interrupt();
    return result;
  }
  void notify(Number folder) {
    const auto watch = watches_.find(folder);
    if (watch == watches_.end()) return;
    if (environment_.chance(environment_.faults.lost_event)) {
      has_lost_events_ = true;
    } else {
      changes_.folders.push_back(watch->second);
    }
  }

  Environment& environment_;
  Identity marker_{1, 1};
  std::map<Number, Key> watches_;
  LocalChanges changes_;
  bool has_lost_events_ = false;
  std::map<std::string, Node> staged_;
  std::set<Number> unflushed_;
  Number open_ = kNone;
  std::optional<std::pair<std::string, Node>> replacing_;  // the journal: a folder, and its download
  std::optional<Nodes> durable_;                           // if the client has changed something since
};

}  // namespace gabion::sync::sim
