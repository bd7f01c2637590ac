// What people may expect after they have worked on one disk at once. It knows only what each of them saw and did: paths, and the
// versions in them. Every file and folder has a name of its own, such as "f12" or "d3", to which a rename adds an "r". A new file
// may take one that has become free.
//
//   P1  A version leaves everybody's view only if somebody has replaced it, or deleted it in the place where it was last put.
//       Renaming a folder above it does not put it elsewhere. The move of a folder comes too late for a part that the disk has
//       lost already.
//   P2  What somebody has deleted, and nobody has touched, stays deleted.
//   P3  A file has a conflict copy only if its bytes were changed twice.
//   P4  What a reader writes never reaches the disk.
//   P5  Moving a folder does not bring back a part of it that has left the disk.
//   P6  What was moved to another disk does not come back, not even with an edit.
//   P7  An edit of a file that somebody else has moved to another folder does not reach the folder that it has left.
//   P8  Work is withheld only if it has no place to go.
#pragma once

#include <set>

#include "tests/sim/sync/model.h"

namespace gabion::sync::sim {

inline bool is_at_or_below(const std::string& path, const std::string& top) { return (path + "/").starts_with(top + "/"); }
inline std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }
inline std::string folder_of(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/') + 1, 1) - 1);
}
inline std::string without_label(const std::string& path) { return path.substr(0, path.find(" (conflict")); }
inline std::string first_name(std::string_view name) { return std::string(name.substr(0, name.find_first_of("r "))); }

class Expectations {
 public:
  void exists(Token token) { versions_[token]; }
  void wrote(const std::string& path, Token token) {
    exists(token);
    touched(path);
    ++writes_[first_name(name_of(path))];
  }
  void wrote_as_reader(Token token) { of_readers_.insert(token); }
  void replaced(Token token) { versions_[token].is_replaced = true; }
  void used_again(const std::string& path) { reused_.insert(first_name(name_of(path))); }
  void touched(const std::string& path) { touched_.merge(names_in(path)); }

  // Of two moves that concern each other only one can win, which is another matter than these rules.
  bool is_free_to_move(const Picture& view, const std::string& from, const std::string& to) const {
    return !is_below_move(from + "/" + to) && std::ranges::none_of(view, [&](const auto& each) {
      return is_at_or_below(each.first, from) && around_moves_.contains(first_name(name_of(each.first)));
    });
  }

  void moved(const Picture& view, const std::string& from, const std::string& to) {
    touched(from + "/" + to);
    around_moves_.merge(names_in(from + "/" + to));
    Filing& filing = filings_.emplace_back(Filing{from, to, {}});
    for (const auto& [path, leaf] : view) {
      if (!is_at_or_below(path, from)) continue;
      moved_.insert(first_name(name_of(path)));
      if (leaf.kind == Kind::file && path != from) filing.contents[leaf.token] = first_name(name_of(path));
      if (path != from && folder_of(from) == folder_of(to)) continue;
      filed_.insert(first_name(name_of(path)));
      if (leaf.kind == Kind::file) versions_[leaf.token].filed_at = without_label(to + path.substr(from.size()));
    }
  }

  void deleted(const Picture& view, const std::string& top) {
    for (const auto& [path, leaf] : view) {
      if (!is_at_or_below(path, top)) continue;
      deleted_.insert(path);
      if (leaf.kind == Kind::file) versions_[leaf.token].deleted_at.insert(without_label(path));
    }
  }

  void moved_away(const Picture& disk, const std::string& top) {
    for (const auto& [path, leaf] : disk) {
      if (!is_at_or_below(path, top) || leaf.kind != Kind::file) continue;
      versions_[leaf.token].is_elsewhere = true;
      moved_away_.insert(first_name(name_of(path)));
    }
  }
  void wrote_after_departure(const std::string& path, Token token) {
    versions_[token].left_folder = first_name(name_of(folder_of(path)));
  }
  // The person is told that it stays on their computer.
  void kept_back(Token token) { versions_[token].is_elsewhere = true; }

  // After everything that a person or a computer does.
  void observe(const Picture& disk) {
    std::set<Token> present;
    for (const auto& [path, leaf] : disk) present.insert(leaf.token);
    for (auto& [token, version] : versions_) {
      version.has_arrived |= present.contains(token);
      version.has_left |= version.has_arrived && !present.contains(token);
    }
    for (const Filing& filing : filings_) {
      const auto is_remainder = [&](const auto& each) {
        return is_at_or_below(each.first, filing.from) &&
               (each.second.kind == Kind::file || folder_of(filing.from) == folder_of(filing.to));
      };
      if (std::ranges::none_of(disk, is_remainder)) continue;
      for (const auto& [token, name] : filing.contents) {
        if (Version& version = versions_[token]; version.has_left) version.filed_at.clear();
      }
    }
  }

  void check(const Picture& disk) const {
    std::set<Token> present;
    for (const auto& [path, leaf] : disk) {
      present.insert(leaf.token);
      const std::string name = first_name(name_of(path));
      const bool is_undisturbed = !touched_.contains(name) && !filed_.contains(name);
      if (is_undisturbed && is_deleted(path)) throw Violation("P2: " + path + " has come back");
      if (of_readers_.contains(leaf.token)) throw Violation("P4: " + path + " is a reader's");
      if (versions_.contains(leaf.token) && versions_.at(leaf.token).left_folder == first_name(name_of(folder_of(path))))
        throw Violation("P7: " + path + " is in the folder that it has left");
      const bool is_contested = (writes_.contains(name) && writes_.at(name) > 1) || reused_.contains(name);
      if (name_of(path).find("(conflict") != std::string::npos && !is_contested) throw Violation("P3: " + path + " is needless");
      if (moved_away_.contains(name) && !reused_.contains(name) && !is_in_conflict(name))
        throw Violation("P6: " + path + " is back from the other disk");
    }
    for (const Filing& filing : filings_) check_filing(filing, present);
    for (const auto& [token, version] : versions_) {
      if (!present.contains(token) && !version.may_be_gone())
        throw Violation("P1: " + std::to_string(token) + " has disappeared");
    }
  }

 private:
  struct Version {
    bool may_be_gone() const {
      return is_replaced || is_elsewhere || (filed_at.empty() ? !deleted_at.empty() : deleted_at.contains(filed_at));
    }

    bool is_replaced = false, is_elsewhere = false;
    bool has_arrived = false, has_left = false;  // the disk
    std::string filed_at;                        // empty: nobody who saw it has moved it
    std::set<std::string> deleted_at;
    std::optional<std::string> left_folder;
  };

  struct Filing {
    std::string from, to;
    std::map<Token, std::string> contents;  // with their names; empty for a file
  };

  // Under this path, or under the one that it had before a folder above it was renamed. A renamed folder is itself kept whole.
  bool is_deleted(const std::string& path) const {
    std::string former = path;
    for (const Filing& filing : filings_) {
      if (!is_at_or_below(path, filing.to)) continue;
      if (deleted_.contains(filing.from)) return false;
      if (folder_of(filing.from) == folder_of(filing.to)) former = filing.from + path.substr(filing.to.size());
    }
    return deleted_.contains(path) || deleted_.contains(former);
  }

  bool is_below_move(const std::string& path) const {
    return std::ranges::any_of(names_in(path), [&](const std::string& name) { return moved_.contains(name); });
  }

  // Then a computer may have made a file of its own out of it.
  bool is_in_conflict(const std::string& name) const {
    return writes_.contains(name) && (writes_.at(name) > 1 || moved_.contains(name));
  }

  void check_filing(const Filing& filing, const std::set<Token>& present) const {
    const auto has_stayed = [&](const auto& each) {
      return !touched_.contains(each.second) && !versions_.at(each.first).has_left;
    };
    if (std::ranges::none_of(filing.contents, has_stayed)) return;
    for (const auto& [token, name] : filing.contents) {
      if (!touched_.contains(name) && versions_.at(token).has_left && present.contains(token))
        throw Violation("P5: " + name + " has come back with " + filing.to);
    }
  }

  static std::set<std::string> names_in(const std::string& path) {
    std::set<std::string> names;
    for (const std::string_view name : split(path, '/')) names.insert(first_name(name));
    return names;
  }

  std::map<Token, Version> versions_;
  std::vector<Filing> filings_;
  std::set<Token> of_readers_;
  std::set<std::string> deleted_;                                                       // paths
  std::set<std::string> touched_, moved_, filed_, around_moves_, moved_away_, reused_;  // names
  std::map<std::string, int> writes_;
};

}  // namespace gabion::sync::sim
