#include "server/keys/master_key.h"

#include "common/disk/mounts.h"
#include "common/encoding.h"
#include "common/log.h"
#include "server/keys/environment.h"
#include "server/keys/kept_text.h"
#include "server/keys/key_file.h"

namespace gabion::serve {
namespace {

constexpr const char* kVariable = "GABION_MASTER_KEY";
constexpr const char* kFileVariable = "GABION_MASTER_KEY_FILE";
constexpr std::size_t kKeysMax = 8;

bool same(const std::vector<SecretKey>& one, const std::vector<SecretKey>& other) { return text_of(one) == text_of(other); }

class PlainPlace final : public MasterKeyPlace {
 public:
  PlainPlace(const std::function<const char*(const char*)>& getenv, const std::vector<std::string>& drive_paths)
      : getenv_(getenv) {
    const char* const path = getenv(kFileVariable);
    if (path == nullptr) return;
    file_ = std::make_unique<MasterKeyFile>(path);
    is_file_temporary_ = vanishes_before(path, drive_paths);
    if (is_file_temporary_) LOG(warn, "serve", "the master key file is temporary: keep a lasting copy", field("file", path));
  }

  Result<std::vector<SecretKey>> load(const std::vector<Disk*>& drives, const RootCredentials&) override {
    TRY(auto text, from_environment(kVariable, getenv_));
    const auto kept = read_kept(drives, kMasterKeyFile, node_key());
    if (const auto keys = parse_master_keys(kept.value_or(""))) found_on_drives_ = names_of(*keys);
    if (!text) text = kept;
    if (!text) return std::vector<SecretKey>();
    return parse_master_keys(*text);
  }

  Result<void> keep(const std::vector<Disk*>& drives, const std::vector<SecretKey>& keys) override {
    if (file_) return file_->keep(keys);
    TRY(const auto given, from_environment(kVariable, getenv_));
    if (!given) return keep_text(drives, kMasterKeyFile, node_key(), text_of(keys));
    const auto known = parse_master_keys(*given);
    if (known && same(*known, keys)) return {};
    return Error(Errc::denied, "GABION_MASTER_KEY is set on this node: update it to the new key");
  }

  void watch(const ClusterId& cluster, const SecretKey& key) override {
    if (file_) file_->watch(cluster, key);
  }

  Result<void> erase_copies_except(const SecretKey& key) override {
    return file_ ? file_->erase_copies_except(key) : Result<void>();
  }

  bool file_lacks_key() const override { return file_ && file_->lacks_key(); }

  Where where() const override {
    const bool given = getenv_(kVariable) != nullptr || getenv_(kFileVariable) != nullptr;
    return given ? Where::environment : Where::drives;
  }

  Custody custody(const std::string& name) const override {
    Custody out;
    out.on_drives = where() == Where::drives || found_on_drives_.find(name) != std::string::npos;
    out.in_file = getenv_(kFileVariable) != nullptr;
    out.left_behind = file_ && file_->was_denied();
    out.by_hand = getenv_(kVariable) != nullptr || is_file_temporary_ || (file_ && file_->is_read_only());
    return out;
  }

 private:
  const std::function<const char*(const char*)> getenv_;
  std::unique_ptr<MasterKeyFile> file_;
  bool is_file_temporary_ = false;
  std::string found_on_drives_;  // names of keys
};

}  // namespace

Result<std::vector<SecretKey>> parse_master_keys(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  std::vector<SecretKey> keys;
  for (auto from = text.find_first_not_of(kSpace); from != text.npos; from = text.find_first_not_of(kSpace, from)) {
    const auto to = std::min(text.find_first_of(kSpace, from), text.size());
    const auto raw = hex_decode(text.substr(from, to - from));
    if (!raw || raw->size() != kKeyBytes || keys.size() == kKeysMax) {
      return Error(Errc::invalid, "the master key must be 64 hexadecimal digits");
    }
    TRY(SecretKey key, SecretKey::from_raw(*raw));
    keys.push_back(std::move(key));
    from = to;
  }
  if (keys.empty()) return Error(Errc::invalid, "the master key must be 64 hexadecimal digits");
  return keys;
}

std::string text_of(const std::vector<SecretKey>& keys) {
  std::string text;
  for (const SecretKey& key : keys) text += (text.empty() ? "" : " ") + hex_encode(key.view());
  return text;
}

std::string names_of(const std::vector<SecretKey>& keys) {
  std::string names;
  for (const SecretKey& key : keys) names += (names.empty() ? "" : " ") + fingerprint(key);
  return names;
}

Error missing_master_key() {
  return {Errc::invalid, "the master key is not on any drive: set GABION_MASTER_KEY or GABION_MASTER_KEY_FILE"};
}

Error wrong_master_key() {
  return {Errc::invalid,
          "the master key is not the one this node used before. A rotation leaves the old and the new key beside a "
          "key file, as FILE.cluster-*.*"};
}

void MasterKeyPlace::proven(const std::vector<Disk*>& drives, const std::vector<SecretKey>& keys) {
  const auto kept = keep(drives, keys);
  if (!kept) LOG(warn, "serve", "not all drives have the master key", field("error", kept.error().message));
}

std::shared_ptr<MasterKeyPlace> plain_place(const std::function<const char*(const char*)>& getenv,
                                            const std::vector<std::string>& drive_paths) {
  return std::make_shared<PlainPlace>(getenv, drive_paths);
}

}  // namespace gabion::serve
