#include "client/sync/mount/tracking_store.h"

#include "common/text.h"

namespace gabion::sync::mount {
namespace {

bool is_local_file(const ItemPtr& item) { return item && item->kind == Kind::file && item->local; }

bool is_withheld_file(const Item& item) { return !item.synced && item.local->hold != Hold::none; }

// The engine forgets a stand-in when it lists the disk again.
bool is_same_content(const Source& source, const Remote& remote) {
  return source.content == remote.content && (remote.digest.empty() || is_stand_in(source.digest) != is_stand_in(remote.digest));
}

class TrackingStore final : public Store {
 public:
  TrackingStore(Store& store, Volume& volume) : store_(store), volume_(volume), catalog_(volume.catalog()) {
    check_catalog_age(store, volume);
  }

  void put(ItemPtr item) override {
    const ItemPtr before = store_.get(item->key);
    store_.put(item);
    track(before, item);
  }

  void erase(Key key) override {
    const ItemPtr before = store_.get(key);
    store_.erase(key);
    track(before, nullptr);
  }

  Result<> commit() override {
    if (std::exchange(has_changed_, false)) {
      const Volume::Lock lock = volume_.lock();
      TRY_OK(note_dropped());
      TRY_OK(volume_.flush());
      store_.set(Setting::volume_flushes, std::to_string(catalog_.flushes()));
    }
    return store_.commit();
  }

  ItemPtr get(Key key) override { return store_.get(key); }
  ItemPtr with_id(const std::string& id) override { return store_.with_id(id); }
  ItemPtr at(Side side, const Place& place) override { return store_.at(side, place); }
  std::vector<ItemPtr> with_inode(std::uint64_t inode) override { return store_.with_inode(inode); }
  void for_children(Side side, Key parent, const std::function<bool(const ItemPtr&)>& visit) override {
    store_.for_children(side, parent, visit);
  }
  std::vector<ItemPtr> queued(Queue queue, Key after, std::size_t limit) override { return store_.queued(queue, after, limit); }
  std::vector<ItemPtr> all(Key after, std::size_t limit) override { return store_.all(after, limit); }
  QueueSize size_of(Queue queue) override { return store_.size_of(queue); }
  std::uint64_t size() override { return store_.size(); }
  Key new_key() override { return store_.new_key(); }
  std::string setting(Setting name) override { return store_.setting(name); }
  void set(Setting name, const std::string& value) override { store_.set(name, value); }
  std::string note(Note kind, const std::string& key) override { return store_.note(kind, key); }
  void set_note(Note kind, const std::string& key, const std::string& value) override { store_.set_note(kind, key, value); }
  bool has_notes(Note kind) override { return store_.has_notes(kind); }
  void age_notes() override { store_.age_notes(); }
  void record(const Event& event) override { store_.record(event); }
  std::vector<Event> events(const std::string& path, std::size_t limit) override { return store_.events(path, limit); }

 private:
  std::optional<Row> row_of(const Item& item) {
    const Identity& identity = item.local->stamp.identity;
    std::optional<Row> row = catalog_.get(static_cast<Inode>(identity.inode));
    return row && row->has_name() && identity == volume_.stamp_of(*row).identity ? row : std::nullopt;
  }

  void track(const ItemPtr& before, const ItemPtr& item) {
    has_changed_ = true;
    if (is_local_file(item)) note_state(*item);
    if (!is_local_file(before) || (is_local_file(item) && item->local->stamp.identity == before->local->stamp.identity)) return;
    const Volume::Lock lock = volume_.lock();
    const std::optional<Row> row = row_of(*before);
    if (!row) return;
    // Without a merge base, the engine leaves the server's file alone.
    dropped_[row->inode] = item && item->remote && !item->synced ? Backing::unknown : Backing::stranded;
    // A program that saves by renaming has put another file in its place.
    if (const auto successor = is_local_file(item) ? row_of(*item) : std::nullopt; successor && row->is_pinned) {
      volume_.set_pinned(*successor, true);
    }
  }

  Result<> note_dropped() {
    for (const auto& [inode, backing] : std::exchange(dropped_, {})) {
      std::optional<Row> row = catalog_.get(inode);
      if (!row || !row->has_source() || std::ranges::any_of(store_.with_inode(inode), is_local_file)) continue;
      const std::string path = catalog_.path_of(*row);
      if (path.starts_with(kLostFolder) || path.starts_with(kLeftOutFolder)) continue;
      row->backing = backing;
      catalog_.put(*row);
      TRY_OK(volume_.unseal_if_stranded(inode));
    }
    return {};
  }

  void note_state(const Item& item) {
    const Volume::Lock lock = volume_.lock();
    std::optional<Row> row = row_of(item);
    if (!row) return;
    if (!row->is_half_saved()) row->backing = Backing::unknown;
    if (is_withheld_file(item) && !row->is_local && !catalog_.path_of(*row).starts_with(kLostFolder)) {
      row->backing = Backing::withheld;
    }
    if (item.remote) {
      const Remote& remote = *item.remote;
      const Source source{item.id, remote.content, remote.locator, remote.place.name, remote.digest};
      const bool is_uploaded =
          !remote.digest.empty() && item.local->digest == remote.digest && item.local->stamp == volume_.stamp_of(*row);
      if (!row->has_source() && (!is_uploaded || !volume_.seal(*row, source))) return;
      if (row->source.digest == remote.digest) row->source = source;
      if (row->source == source || is_same_content(row->source, remote)) row->backing = Backing::server;
    }
    catalog_.put(*row);
  }

  Store& store_;
  Volume& volume_;
  Catalog& catalog_;
  std::map<Inode, Backing> dropped_;  // files that an item has lost since the last commit; another item may have them
  bool has_changed_ = false;
};

}  // namespace

std::unique_ptr<Store> make_tracking_store(Store& store, Volume& volume) {
  return std::make_unique<TrackingStore>(store, volume);
}

void check_catalog_age(Store& store, Volume& volume) {
  const Volume::Lock lock = volume.lock();
  volume.require_flushes(static_cast<std::int64_t>(parse_u64(store.setting(Setting::volume_flushes)).value_or(0)));
}

}  // namespace gabion::sync::mount
