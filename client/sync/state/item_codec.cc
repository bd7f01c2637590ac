#include "client/sync/state/item_codec.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kStoredSentMax = 64;
constexpr unsigned kHasRemote = 1, kHasLocal = 2, kHasSynced = 4, kHasPlacing = 8, kHasLocator = 16, kHasKeys = 64,
                   kHasMarks = 2048, kHasGone = 4096;

// Format 1 used the other bits below kHasMarks for flags.
Hold hold_in_format_1(unsigned parts) {
  constexpr unsigned kIsRefused = 32, kIsMovedAway = 128, kIsFateUnknown = 512;
  if (parts & kIsMovedAway) return parts & kIsFateUnknown ? Hold::vanished : Hold::moved_away;
  return parts & kIsRefused ? Hold::forbidden : Hold::none;
}

bool has_marks(const Item& item) {
  return (item.local && (item.local->hold != Hold::none || item.local->history != History::unchecked)) ||
         (item.synced && item.synced->fate != Synced::Fate::kept);
}

class ItemWriter {
 public:
  template <class Number>
  void number(const Number& value) {
    auto rest = static_cast<std::uint64_t>(value);
    for (; rest >= 0x80; rest >>= 7) bytes.push_back(static_cast<char>(rest | 0x80));
    bytes.push_back(static_cast<char>(rest));
  }
  void number(std::int64_t value, std::int64_t likely) { number(value ^ likely); }
  void text(const std::string& value, std::string_view likely) {
    if (value == likely) return number(0);
    number(value.size() + 1);
    bytes.append(value);
  }

  std::string bytes;
};

class ItemReader {
 public:
  explicit ItemReader(std::string_view bytes) : rest_(bytes) {}

  template <class Number>
  void number(Number& value) {
    std::uint64_t read = 0;
    for (unsigned shift = 0;; shift += 7) {
      if (rest_.empty() || shift > 63) {
        failed_ = true;
        return;
      }
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      read |= static_cast<std::uint64_t>(byte & 0x7F) << shift;
      if (byte < 0x80) break;
    }
    value = static_cast<Number>(read);
  }
  void number(std::int64_t& value, std::int64_t likely) {
    number(value);
    value ^= likely;
  }
  void text(std::string& value, std::string_view likely) {
    std::size_t size = 0;
    number(size);
    failed_ |= size > rest_.size() + 1;
    if (failed_) return;
    value = size == 0 ? likely : rest_.substr(0, size - 1);
    if (size != 0) rest_.remove_prefix(size - 1);
  }
  bool has_read_all() const { return !failed_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

void code_attributes(auto& coder, auto& attributes, const Attributes& likely) {
  coder.number(attributes.mtime_ns, likely.mtime_ns);
  coder.number(attributes.executable);
}

void code_place(auto& coder, auto& place, const Place& likely) {
  coder.number(place.parent, likely.parent);
  coder.text(place.name, likely.name);
}

void code_base(auto& coder, auto& base, const Remote& remote, const Local& local) {
  code_place(coder, base.place, remote.place);
  coder.text(base.content, remote.content);
  coder.text(base.digest, local.digest);
  code_attributes(coder, base.remote_attributes, remote.attributes);
  code_attributes(coder, base.local_attributes, local.stamp.attributes);
}

// Writes or reads the parts that the item has.
void code_item(auto& coder, auto& item) {
  static const Remote kNoRemote;
  static const Local kNoLocal;
  const Remote& remote = item.remote ? *item.remote : kNoRemote;
  const Local& local = item.local ? *item.local : kNoLocal;
  if (item.remote) {
    coder.text(item.remote->revision, {});
    coder.text(item.remote->content, remote.revision);
    coder.text(item.remote->digest, {});
    coder.number(item.remote->size);
    code_attributes(coder, item.remote->attributes, {});
  }
  if (item.local) {
    coder.number(item.local->former_parent);
    coder.number(item.local->skip);
    coder.text(item.local->digest, remote.digest);
    coder.number(item.local->stamp.size);
    code_attributes(coder, item.local->stamp.attributes, remote.attributes);
    coder.number(item.local->stamp.ctime_ns, local.stamp.attributes.mtime_ns);
    coder.number(item.local->stamp.identity.birth_ns, local.stamp.ctime_ns);
  }
  if (item.synced) code_base(coder, *item.synced, remote, local);
  if (item.placing) {
    coder.number(item.placing->identity.inode);
    coder.number(item.placing->identity.birth_ns);
    code_base(coder, item.placing->base, remote, local);
  }
  for (auto& sent : item.sent) {
    coder.number(sent.change);
    code_place(coder, sent.place, local.place);
    coder.text(sent.digest, local.digest);
    code_attributes(coder, sent.attributes, local.stamp.attributes);
    coder.number(sent.at);
  }
}

void code_marks(auto& coder, auto& item) {
  if (item.local) coder.number(item.local->hold);
  if (item.local) coder.number(item.local->history);
  if (item.synced) coder.number(item.synced->fate);
}

void code_gone(auto& coder, auto& gone) {
  coder.number(gone.stamp.identity.inode);
  coder.number(gone.stamp.identity.birth_ns);
  coder.number(gone.stamp.size);
  coder.number(gone.stamp.ctime_ns);
  code_attributes(coder, gone.stamp.attributes, {});
  coder.number(gone.is_moved);
}

void code_keys(auto& coder, auto& item) {
  if (item.remote) coder.text(item.remote->kms_key, {});
  if (item.local) coder.text(item.local->kms_key, {});
}

}  // namespace

std::string encode_item(const Item& item) {
  ItemWriter writer;
  const bool has_locator = item.remote && !item.remote->locator.empty();
  const bool has_keys = (item.remote && !item.remote->kms_key.empty()) || (item.local && !item.local->kms_key.empty());
  writer.number(item.kind);
  writer.number((item.remote ? kHasRemote : 0) | (item.local ? kHasLocal : 0) | (item.synced ? kHasSynced : 0) |
                (item.placing ? kHasPlacing : 0) | (has_locator ? kHasLocator : 0) | (has_marks(item) ? kHasMarks : 0) |
                (has_keys ? kHasKeys : 0) | (item.gone ? kHasGone : 0));
  writer.number(item.sent.size());
  code_item(writer, item);
  if (has_locator) writer.text(item.remote->locator, {});
  if (has_keys) code_keys(writer, item);
  if (has_marks(item)) code_marks(writer, item);
  if (item.gone) code_gone(writer, *item.gone);
  return std::move(writer.bytes);
}

std::optional<Item> decode_item(const ItemColumns& columns, std::string_view bytes) {
  ItemReader reader(bytes);
  std::optional<Item> item = Item();
  item->key = columns.key;
  item->id = columns.id;
  item->queue = columns.queue;
  unsigned parts = 0;
  std::size_t sent = 0;
  reader.number(item->kind);
  reader.number(parts);
  reader.number(sent);
  if (item->kind > Kind::other || sent > kStoredSentMax || (item->kind == Kind::other && (parts & kHasLocal) == 0))
    return std::nullopt;
  if (parts & kHasRemote) item->remote.emplace().place = {columns.remote_parent, std::string(columns.remote_name)};
  if (parts & kHasLocal) {
    item->local.emplace().place = {columns.local_parent, std::string(columns.local_name)};
    item->local->stamp.identity.inode = columns.inode;
    item->local->hold = hold_in_format_1(parts);
  }
  if (parts & kHasSynced) item->synced.emplace();
  if (parts & kHasPlacing) item->placing.emplace();
  item->sent.resize(sent);
  code_item(reader, *item);
  if ((parts & kHasLocator) != 0 && item->remote) reader.text(item->remote->locator, {});
  if ((parts & kHasKeys) != 0) code_keys(reader, *item);
  if ((parts & kHasMarks) != 0) code_marks(reader, *item);
  if ((parts & kHasGone) != 0) code_gone(reader, item->gone.emplace());
  if (!reader.has_read_all() || (item->local && item->local->hold > Hold::earlier)) item.reset();
  return item;
}

}  // namespace gabion::sync
