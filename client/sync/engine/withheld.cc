#include "client/sync/engine/withheld.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Identities of entries that have left the folder, and may come back.
constexpr std::size_t kAbsentIdentitiesMax = 10'000;

std::string word_for(const std::string& path) { return hex_encode(as_bytes(path)); }
std::string word_for(const Identity& identity) { return fmt::format("{}:{}", identity.inode, identity.birth_ns); }
std::string refusal_word(const std::string& path, const Stamp& stamp) {
  return fmt::format("!{}-{}", word_for(path), stamp.size);
}
bool is_refusal_word(const std::string& word) { return word.starts_with('!'); }

}  // namespace

Withheld::Withheld(Tree& tree) : tree_(tree), text_(tree.store().setting("withheld")) {
  merge(text_);
  update(false);
}

void Withheld::merge(const std::string& text) {
  for (const std::string_view word : split(text, ' ')) {
    if (!word.empty()) words_.emplace(word);
  }
  save();
}

bool Withheld::has(const std::string& path, const Identity& identity) const {
  return words_.contains(word_for(path)) || words_.contains(word_for(identity));
}

void Withheld::update(bool is_complete) {
  std::set<std::string> present;
  for (const ItemPtr& item : tree_.store().queued(Queue::unsyncable, 0, SIZE_MAX)) {
    if (item->local->skip != Skip::withheld) continue;
    if (const auto path = tree_.path(Side::local, *item)) present.insert(word_for(*path));
    if (item->local->stamp.identity.inode != 0) present.insert(word_for(item->local->stamp.identity));
  }
  const bool is_crowded = words_.size() > present.size() + kAbsentIdentitiesMax;
  if (is_complete)
    std::erase_if(words_, [&](const std::string& word) {
      return !is_refusal_word(word) && (is_crowded || word.find(':') == std::string::npos);
    });
  words_.merge(present);
  save();
}

bool Withheld::was_refused(const std::string& path, const Stamp& stamp) const {
  return words_.contains(refusal_word(path, stamp));
}

void Withheld::note_refused(const std::vector<Key>& keys, bool are_all) {
  const std::size_t forgotten = are_all ? std::erase_if(words_, is_refusal_word) : 0;
  for (const Key key : keys) {
    if (const auto file = tree_.seen(tree_.get(key))) words_.insert(refusal_word(file->path, file->stamp));
  }
  if (forgotten != 0 || !keys.empty()) save();
}

void Withheld::release(const Item& item) {
  words_.erase(word_for(tree_.shown_path(item)));
  words_.erase(word_for(item.local->stamp.identity));
}

void Withheld::save() {
  std::string text = words_.empty() ? "" : fmt::format(" {}", fmt::join(words_, " "));
  if (text != text_) tree_.store().set("withheld", text_ = std::move(text));
}

}  // namespace gabion::sync
