// Withheld remembers the entries that the scanner withholds, by path and by identity, so that neither a move nor a lost database
// releases them. Its text is words with spaces between them, which are only compared. It is kept in the Store.
// It also has the new files that the server has refused, by path and size, as a change of such a file releases it.
#pragma once

#include <set>
#include <string>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

class Withheld {
 public:
  explicit Withheld(Tree& tree);

  const std::string& text() const { return text_; }
  void merge(const std::string& text);
  bool has(const std::string& path, const Identity& identity) const;
  // Adds the tree's withheld entries. If the tree is complete, forgets the paths of others.
  void update(bool is_complete);
  bool was_refused(const std::string& path, const Stamp& stamp) const;
  // If these are all, forgets the others.
  void note_refused(const std::vector<Key>& keys, bool are_all);
  void release(const Item& item);
  void save();

 private:
  Tree& tree_;
  std::set<std::string> words_;
  std::string text_;
};

}  // namespace gabion::sync
