// The users of all replicas: their random changes, and the record of which file versions must survive a sync.
#pragma once

#include <fmt/format.h>

#include "tests/sim/sync/sim_folder.h"
#include "tests/sim/sync/sim_server.h"

namespace gabion::sync::sim {

class SimUsers {
 public:
  // `top` is the synced folder on the server, which the users never remove.
  SimUsers(Environment& environment, SimServer& server, const Number& top, bool has_windows)
      : environment_(environment), server_(server), top_(top), has_windows_(has_windows) {}

  // Draws one of `actions` and returns it, or a space if the folder cannot be used.
  // f: new file, d: new folder, e: edit, s: save by rename, t: edit that keeps the time, x: chmod and touch, m: move, w: swap two
  // names, b: save and keep a backup, o: move over another file, r: remove, u: restore from the server's trash.
  char act(Replica& side, std::string_view actions) {
    const char action = actions[environment_.below(actions.size())];
    Nodes& nodes = side.nodes;
    const auto pick = [&](Kind kind) {
      const std::size_t start = environment_.below(nodes.all.size());
      for (std::size_t i = 0; i < nodes.all.size(); ++i) {
        if (const Node& node = nodes.all[(start + i) % nodes.all.size()]; node.kind == kind) return node.number;
      }
      return kNone;
    };
    const Number folder = pick(Kind::folder);
    const Number file = pick(Kind::file);
    const Node node = nodes.all[environment_.below(nodes.all.size())];
    const std::string name(1, (has_windows_ ? "abAB" : "abcd")[environment_.below(4)]);
    if (const auto* local = dynamic_cast<SimFolder*>(&side); local && (!local->is_mounted || local->unreadable != kNone))
      return ' ';

    if ((action == 'f' || action == 'd') && !nodes.namesake(folder, name)) {
      side.create(folder, name, action == 'f' ? Kind::file : Kind::folder, action == 'f' ? new_token() : 0);
    } else if ((action == 'e' || action == 's' || action == 't') && file != kNone) {
      alive.erase(nodes.find(file)->token);
      using How = Replica::How;
      first_versions_[tokens + 1] = first_version(nodes.find(file)->token);
      // Nothing shows that a file that is both moved and saved by rename was not deleted.
      has_removed_ |= action == 's' && moved_.contains(first_version(tokens + 1));
      if (is_backup(*nodes.find(file))) backups_.insert(tokens + 1);
      side.write(file, new_token(), action == 'e' ? How::in_place : action == 's' ? How::by_rename : How::keeping_time);
    } else if (action == 'b' && file != kNone && &side != &server_) {
      const Node saved = *nodes.find(file);
      if (const Node* backup = nodes.namesake(saved.parent, saved.name + ".bak")) {
        if (backup->kind == Kind::file) check_visible(backup->name, backup->token);
        remove_tree(side, backup->number);
      }
      side.move(file, saved.parent, saved.name + ".bak");
      side.create(saved.parent, saved.name, Kind::file, new_token());
      may_be_twice_.insert(saved.token);
      backups_.insert(saved.token);
      if (is_backup(saved)) backups_.insert(tokens);
    } else if (action == 'x' && file != kNone) {
      side.set_attributes(file, {environment_.wall_ns() + 1, !nodes.find(file)->stamp.attributes.executable});
      written.insert(nodes.find(file)->token);
    } else if (action == 'u' && &side == &server_ && !has_windows_) {
      may_be_twice_.insert(server_.undelete());
    } else if (node.number != kTop && node.kind != Kind::other) {
      rearrange(side, action, node, {folder, file, name});
    }
    return action;
  }

  void remove_tree(Replica& side, Number number) {
    has_removed_ = true;
    while (side.nodes.has_children(number)) remove_tree(side, std::ranges::find(side.nodes.all, number, &Node::parent)->number);
    alive.erase(side.nodes.find(number)->token);
    if (number != kTop) side.remove(number);
  }

  void check_versions(bool may_duplicate) const {
    std::set<Token> found;
    for (const auto& [path, leaf] : server_.nodes.picture()) {
      if (leaf.kind != Kind::file) continue;
      check_visible(path, leaf.token);
      require(leaf.token != kGarbage, "I1: a damaged download is never uploaded");
      // A file that two sides have moved while it is deleted is kept in both places.
      const bool was_rescued = has_removed_ && moved_.contains(first_version(leaf.token));
      require(found.insert(leaf.token).second || may_duplicate || may_be_twice_.contains(leaf.token) || was_rescued,
              "I2: no version is there twice");
    }
    for (const Token token : alive) {
      if (!found.contains(token) && environment_.trace) environment_.trace(fmt::format("{} is lost", token));
      require(found.contains(token), "I1: no version is lost");
    }
  }

  Token tokens = 0;
  std::set<Token> alive;  // written, and neither overwritten nor deleted by a user who had it
  std::set<Token> written;

 private:
  struct Choice {
    Number folder;
    Number file;
    std::string name;
  };

  void rearrange(Replica& side, char action, const Node& node, const Choice& choice) {
    Nodes& nodes = side.nodes;
    if (action == 'm' && !nodes.at(choice.folder, choice.name) && !nodes.namesake(choice.folder, choice.name, node.number) &&
        !nodes.is_within(choice.folder, node.number)) {
      // A backup that gets its old name back is the same version as before, which a save on another side replaces.
      if (is_backup(node) && may_be_twice_.contains(node.token)) alive.erase(node.token);
      note_move(side, node.number);
      side.move(node.number, choice.folder, choice.name);
    } else if (const Node* sibling = nodes.at(node.parent, choice.name);
               action == 'w' && sibling && sibling->number != node.number) {
      const Number other = sibling->number;
      if (is_backup(node)) backups_.insert(sibling->token);
      note_move(side, node.number);
      note_move(side, other);
      side.move(node.number, node.parent, "swapping");
      side.move(other, node.parent, node.name);
      side.move(node.number, node.parent, choice.name);
    } else if (action == 'o' && node.kind == Kind::file && choice.file != node.number) {
      const Node replaced = *nodes.find(choice.file);
      remove_tree(side, replaced.number);
      note_move(side, node.number);
      side.move(node.number, replaced.parent, replaced.name);
    } else if (action == 'r' && (&side != &server_ || !nodes.is_within(top_, node.number))) {
      remove_tree(side, node.number);
    }
  }

  void note_move(Replica& side, Number number) {
    for (const Node& node : side.nodes.all) {
      if (side.nodes.is_within(node.number, number)) moved_.insert(first_version(node.token));
    }
  }

  Token first_version(Token token) const { return first_versions_.contains(token) ? first_versions_.at(token) : token; }

  static bool is_backup(const Node& node) { return node.name.ends_with(".bak"); }

  Token new_token() {
    alive.insert(++tokens);
    written.insert(tokens);
    return tokens;
  }

  // The next save deletes a backup, and nobody looks into it before.
  void check_visible(std::string_view path, Token token) const {
    require(!path.ends_with(".bak") || backups_.contains(token) || !alive.contains(token),
            "I14: an edit that nobody has replaced is not in a backup");
  }

  Environment& environment_;
  SimServer& server_;
  const Number& top_;
  const bool has_windows_;
  std::set<Token> may_be_twice_;
  std::map<Token, Token> first_versions_;
  std::set<Token> moved_;  // first versions
  bool has_removed_ = false;
  std::set<Token> backups_;  // that a user has given such a name, or written under it
};

}  // namespace gabion::sync::sim
