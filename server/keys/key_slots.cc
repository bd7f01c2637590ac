#include "server/keys/key_slots.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "common/crypto/digest.h"
#include "common/crypto/key_shares.h"
#include "common/crypto/master_keys.h"
#include "common/crypto/node_key.h"
#include "common/encoding.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/keys/doubled_file.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kSlotPurpose = "gabion node key";
constexpr std::size_t kSplitNameBytes = 16;

using Shares = std::map<std::uint8_t, SecretKey>;

// The halves differ only if a power cut came between their writes.
std::vector<KeySlots> read_slots(Disk& drive) {
  std::vector<KeySlots> found;
  const auto halves = read_halves(drive, kNodeKeyFile);
  for (const std::string& half : halves ? *halves : std::vector<std::string>()) {
    if (KeySlots slots; slots.ParseFromString(half)) found.push_back(std::move(slots));
  }
  return found;
}

std::map<std::string, Shares> shares_by_split(const std::vector<KeySlots>& all) {
  std::map<std::string, Shares> splits;
  for (const KeySlots& slots : all) {
    for (const KeyShare& share : slots.shares()) {
      const auto y = SecretKey::from_raw(share.y());
      if (y) splits[share.split()].emplace(static_cast<std::uint8_t>(share.x()), *y);
    }
  }
  return splits;
}

bool has_only_master_slots(const KeySlots& slots) {
  return slots.shares().empty() && slots.plaintext().empty() && slots.by_host_key().empty();
}

SecretKey host_key_of(const SecretKey& key) { return derive_key(key, "host key"); }

Result<SecretKey> read_host_key(const std::string& file) {
  TRY(const std::string text, read_text_file(file, KiB));
  return SecretKey::from_raw(hex_decode(strip(text)).value_or(""));
}

// The polynomial is derived from the key and the holders, so a drive that missed a split can get its share later.
KeyShare share_for(const SecretKey& key, const SlotPlan& plan, const DriveId& drive) {
  std::string holders = fmt::format("{} of ", plan.threshold);
  for (const DriveId& holder : plan.holders) holders += holder.raw();
  KeyShare share;
  share.set_split(sha256(as_bytes(holders)).substr(0, kSplitNameBytes));
  share.set_threshold(plan.threshold);
  share.set_x(static_cast<std::uint32_t>(std::ranges::find(plan.holders, drive) - plan.holders.begin()) % UINT8_MAX + 1);
  std::vector<SecretKey> coefficients{key};
  while (coefficients.size() < plan.threshold) {
    coefficients.push_back(
        derive_key(key, fmt::format("coefficient {} of {}", coefficients.size(), hex_encode(as_bytes(share.split())))));
  }
  share.set_y(std::string(as_text(share_at(static_cast<std::uint8_t>(share.x()), coefficients).view())));
  return share;
}

// One that the drive has already, so that an unchanged plan writes nothing.
std::string wrapped_slot(const SecretKey& key, const SecretKey& by, const std::vector<KeySlots>& stored, Rng& rng) {
  for (const KeySlots& slots : stored) {
    if (unwrap_key(by, slots.by_host_key(), kSlotPurpose)) return slots.by_host_key();
    for (const std::string& slot : slots.by_master_keys()) {
      if (unwrap_key(by, slot, kSlotPurpose)) return slot;
    }
  }
  return wrap_key(by, key, kSlotPurpose, rng);
}

void add_earlier_ways(KeySlots& slots, const KeySlots& earlier) {
  for (const KeyShare& share : earlier.shares()) {
    if (std::ranges::count(slots.shares(), share.split(), &KeyShare::split) == 0) *slots.add_shares() = share;
  }
  if (!earlier.plaintext().empty()) slots.set_plaintext(earlier.plaintext());
  if (!slots.by_host_key().empty()) return;
  slots.set_by_host_key(earlier.by_host_key());
  slots.set_host_key_file(earlier.host_key_file());
}

class SlotWriter {
 public:
  SlotWriter(const SecretKey& key, const SlotPlan& plan, Rng& rng) : key_(key), name_(fingerprint(key)), plan_(plan), rng_(rng) {}

  bool has_share(const SlotDrive& drive) const {
    const std::string split = share_for(key_, plan_, drive.id).split();
    const std::vector<KeySlots> stored = read_slots(*drive.disk);
    return stored.size() == 2 && std::ranges::all_of(stored, [&](const KeySlots& slots) {
             return slots.name() == name_ && std::ranges::count(slots.shares(), split, &KeyShare::split) != 0;
           });
  }

  Result<void> write(SlotDrive& drive, bool is_in_use, bool keeps_earlier) {
    std::vector<KeySlots> stored = read_slots(*drive.disk);
    const auto is_foreign = [this](const KeySlots& slots) { return slots.name() != name_; };
    if (std::ranges::any_of(stored, [&](const KeySlots& slots) { return is_foreign(slots) && slots.is_in_use(); })) {
      return Error(Errc::conflict, fmt::format("drive {} has the key of another node", drive.id.to_hex()));
    }
    std::erase_if(stored, is_foreign);
    drive.is_converted = drive.is_converted || std::ranges::any_of(stored, &KeySlots::is_converted);
    KeySlots slots;
    slots.set_name(name_);
    slots.set_is_in_use(is_in_use || std::ranges::any_of(stored, &KeySlots::is_in_use));
    slots.set_is_converted(drive.is_converted);
    slots.set_had_plaintext((!is_in_use && !drive.is_converted) || std::ranges::any_of(stored, &KeySlots::had_plaintext));
    *slots.mutable_notes() = plan_.notes;
    if (plan_.threshold != 0 && std::ranges::count(plan_.holders, drive.id) != 0)
      *slots.add_shares() = share_for(key_, plan_, drive.id);
    const bool is_leaving = !stored.empty() && !plan_.staying.empty() && std::ranges::count(plan_.staying, drive.id) == 0;
    keeps_earlier = keeps_earlier || (plan_.has_plaintext && is_leaving);
    if (plan_.has_plaintext && !is_leaving) slots.set_plaintext(std::string(as_text(key_.view())));
    slots.set_host_key_file(plan_.host_key_file);
    if (!plan_.host_key_file.empty()) slots.set_by_host_key(wrapped_slot(key_, host_key_of(key_), stored, rng_));
    for (const SecretKey& master : plan_.master_keys) slots.add_by_master_keys(wrapped_slot(key_, master, stored, rng_));
    for (const KeySlots& earlier : stored) {
      if (keeps_earlier) add_earlier_ways(slots, earlier);
    }
    const std::string content = slots.SerializeAsString();
    if (std::ranges::count(stored, content, &KeySlots::SerializeAsString) == 2) return {};
    return overwrite_halves(*drive.disk, kNodeKeyFile, content);
  }

  // A drive that fails does not hold up the others.
  Result<void> write_all(std::vector<SlotDrive>& drives, bool is_in_use, bool keeps_earlier) {
    Result<void> outcome;
    for (SlotDrive& drive : drives) {
      if (auto written = write(drive, is_in_use, keeps_earlier); !written) outcome = written;
    }
    return outcome;
  }

 private:
  const SecretKey& key_;
  const std::string name_;
  const SlotPlan& plan_;
  Rng& rng_;
};

}  // namespace

FoundSlots FoundSlots::on(const std::vector<Disk*>& drives) {
  FoundSlots found;
  for (Disk* const drive : drives) std::ranges::move(read_slots(*drive), std::back_inserter(found.slots_));
  std::ranges::stable_partition(found.slots_, &KeySlots::is_in_use);
  return found;
}

bool FoundSlots::is_in_use() const { return !slots_.empty() && slots_.front().is_in_use(); }

Result<void> FoundSlots::check_one_node() const {
  for (const KeySlots& slots : slots_) {
    if (!slots.is_in_use() || slots.name() == slots_.front().name()) continue;
    return Error(Errc::invalid,
                 fmt::format("the drives given belong to two nodes, {} and {}: give each node its own",
                             to_string(NodeId{slots_.front().notes().node()}), to_string(NodeId{slots.notes().node()})));
  }
  return {};
}

KeyNotes FoundSlots::notes() const {
  KeyNotes newest;
  for (const KeySlots& slots : slots_) {
    if (slots.name() == slots_.front().name() && slots.notes().generation() > newest.generation()) newest = slots.notes();
  }
  return newest;
}

std::string FoundSlots::host_key_file() const {
  const auto found = std::ranges::find_if(slots_, [](const KeySlots& slots) { return !slots.host_key_file().empty(); });
  return found == slots_.end() ? std::string() : found->host_key_file();
}

bool FoundSlots::has_plaintext() const {
  return std::ranges::any_of(slots_, [](const KeySlots& slots) { return !slots.plaintext().empty(); });
}

bool FoundSlots::is_from_before_key() const { return std::ranges::any_of(slots_, &KeySlots::had_plaintext); }

bool FoundSlots::needs_master_key() const { return is_in_use() && std::ranges::all_of(slots_, has_only_master_slots); }

bool FoundSlots::was_guarded() const { return std::ranges::any_of(slots_, has_only_master_slots); }

std::optional<SecretKey> FoundSlots::if_named(const Result<SecretKey>& key) const {
  return key && !slots_.empty() && fingerprint(*key) == slots_.front().name() ? std::optional(*key) : std::nullopt;
}

std::optional<SecretKey> FoundSlots::open(const std::string& host_folder) const {
  for (const auto& [split, shares] : shares_by_split(slots_)) {
    if (auto key = if_named(combine_shares(shares))) return key;
  }
  for (const KeySlots& slots : slots_) {
    if (auto key = if_named(SecretKey::from_raw(slots.plaintext()))) return key;
    if (slots.host_key_file().empty()) continue;
    for (const std::string& file : {slots.host_key_file(), host_key_file_in(host_folder, slots.name())}) {
      const auto host_key = read_host_key(file);
      if (auto key = if_named(host_key ? unwrap_key(*host_key, slots.by_host_key(), kSlotPurpose) : host_key)) return key;
    }
  }
  return std::nullopt;
}

std::optional<SecretKey> FoundSlots::open_with(const std::vector<SecretKey>& keys) const {
  for (const SecretKey& given : keys) {
    if (auto key = if_named(given)) return key;
    for (const KeySlots& slots : slots_) {
      for (const std::string& slot : slots.by_master_keys()) {
        if (auto key = if_named(unwrap_key(given, slot, kSlotPurpose))) return key;
      }
    }
  }
  return std::nullopt;
}

std::string FoundSlots::shortfall() const {
  std::vector<std::string> causes;
  std::size_t found = 0, needed = 0;
  auto splits = shares_by_split(slots_);
  for (const KeySlots& slots : slots_) {
    for (const KeyShare& share : slots.shares()) {
      if (splits[share.split()].size() > found) needed = share.threshold();
      found = std::max(found, splits[share.split()].size());
    }
  }
  if (needed != 0) causes.push_back(fmt::format("the drives have {} of the {} shares that it takes", found, needed));
  if (const std::string file = host_key_file(); !file.empty()) {
    const auto host_key = read_host_key(file);
    causes.push_back(fmt::format("the host key {} {}", file,
                                 host_key || host_key.error().code != Errc::not_found ? "is unusable" : "is missing"));
  }
  return fmt::format("{}", fmt::join(causes, ", and "));
}

std::string host_key_file_in(const std::string& folder, const std::string& key_name) {
  return folder.empty() ? std::string() : fmt::format("{}/host-key-{}", folder, key_name);
}

Result<void> keep_host_key(const SecretKey& key, const std::string& file) {
  const SecretKey wanted = host_key_of(key);
  if (const auto found = read_host_key(file); found && fingerprint(*found) == fingerprint(wanted)) return {};
  const std::filesystem::path path = file;
  std::error_code ignored;  // the next line reports it
  std::filesystem::create_directories(path.parent_path(), ignored);
  TRY(const auto folder, PosixDisk::open_root(path.parent_path()));
  TRY_OK(replace_file(*folder, path.filename(), hex_encode(wanted.view()) + "\n"));
  // The folders above it may be new.
  for (auto above = path.parent_path(); above.has_relative_path();) {
    above = above.parent_path();
    if (const auto disk = PosixDisk::open_root(above)) (void)(*disk)->sync_dir("");
  }
  return {};
}

Result<void> erase_own_slots(Disk& drive) {
  const std::vector<KeySlots> stored = read_slots(drive);
  const auto has_own = [](const KeySlots& slots) { return !slots.shares().empty() || !slots.plaintext().empty(); };
  if (std::ranges::none_of(stored, has_own)) return {};
  KeySlots slots = stored.front();
  slots.clear_shares();
  slots.clear_plaintext();
  return overwrite_halves(drive, kNodeKeyFile, slots.SerializeAsString());
}

Result<bool> keep_slots(const SecretKey& key, bool is_in_use, const SlotPlan& plan, std::vector<SlotDrive>& drives, Rng& rng) {
  SlotWriter writer(key, plan, rng);
  const auto is_present = [&drives](const DriveId& id) { return std::ranges::count(drives, id, &SlotDrive::id) != 0; };
  const auto is_split = [&] {
    const auto has_share = [&](const DriveId& id) {
      return is_present(id) && writer.has_share(*std::ranges::find(drives, id, &SlotDrive::id));
    };
    return plan.threshold == 0 || (plan.holders.size() >= plan.threshold && std::ranges::all_of(plan.holders, has_share));
  };
  if (!is_in_use && (drives.empty() || !std::ranges::all_of(plan.holders, is_present))) {
    return Error(Errc::unavailable, "a drive of this node is absent or takes no writes");
  }
  if (!is_in_use || !is_split()) {
    TRY_OK(writer.write_all(drives, is_in_use, true));
    if (!is_split())
      return is_in_use ? Result<bool>(false) : Error(Errc::unavailable, "too few drives have a share of the node key");
  }
  TRY_OK(writer.write_all(drives, true, false));
  return true;
}

}  // namespace gabion::serve
