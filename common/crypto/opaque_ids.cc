#include "common/crypto/opaque_ids.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <list>
#include <memory>
#include <mutex>
#include <span>

#include "common/check.h"
#include "common/encoding.h"

namespace gabion {
namespace {

constexpr std::size_t kAesBlockBytes = 16;
using Block = std::array<unsigned char, kAesBlockBytes>;

enum class Direction { decrypt, encrypt };

// Each thread keeps what it has set up: that takes far longer than a block, and a process has one key.
EVP_CIPHER_CTX* aes_of_thread(const SecretKey& key, Direction direction) {
  struct Prepared {
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context{EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free};
    std::optional<SecretKey> key;
  };
  thread_local std::array<Prepared, 2> both;
  const int encrypts = direction == Direction::encrypt ? 1 : 0;
  Prepared& prepared = both[encrypts];
  if (!prepared.key || as_text(prepared.key->view()) != as_text(key.view())) {
    const auto* raw = reinterpret_cast<const unsigned char*>(key.view().data());
    const bool ok = EVP_CipherInit_ex(prepared.context.get(), EVP_aes_256_ecb(), nullptr, raw, nullptr, encrypts) == 1 &&
                    EVP_CIPHER_CTX_set_padding(prepared.context.get(), 0) == 1;
    GABION_CHECK(ok, "AES-256 must work");
    prepared.key = key;
  }
  return prepared.context.get();
}

// One block alone, and no two ids are the same: so it needs no mode of operation, and one id always has one name.
Block apply_aes(const SecretKey& key, Direction direction, const Block& in) {
  Block out;
  int done = 0;
  const bool ok = EVP_CipherUpdate(aes_of_thread(key, direction), out.data(), &done, in.data(), kAesBlockBytes) == 1;
  GABION_CHECK(ok && done == kAesBlockBytes, "AES-256 must work");
  return out;
}

bool is_hidden(std::string_view id) {
  return id.size() == OpaqueIds::kBytes && (static_cast<unsigned char>(id.front()) & OpaqueIds::kHidden) != 0;
}

}  // namespace

// Readers take no lock, so replaced secrets stay in memory.
struct OpaqueIds::State {
  std::mutex mutex;
  std::list<SecretKey> secrets;  // guarded by mutex
  std::atomic<const SecretKey*> current{nullptr};
};

OpaqueIds::OpaqueIds(const SecretKey& secret) : state_(std::make_shared<State>()) { replace(secret); }

void OpaqueIds::replace(const SecretKey& secret) const {
  GABION_CHECK(state_ != nullptr, "the secret of default-constructed ids is replaced");
  const std::lock_guard lock(state_->mutex);
  if (!state_->secrets.empty() && as_text(state_->secrets.back().view()) == as_text(secret.view())) return;
  state_->current = &state_->secrets.emplace_back(secret);
}

const SecretKey& OpaqueIds::secret() const {
  static const SecretKey kZeros;
  return state_ ? *state_->current : kZeros;
}

std::string OpaqueIds::text(std::string_view id) const {
  if (!is_hidden(id)) return hex_encode(as_bytes(id));
  Block block{};  // the zeros behind the id tell ours from what somebody made up
  std::copy(id.begin(), id.end(), block.begin());
  const Block sealed = apply_aes(secret(), Direction::encrypt, block);
  return hex_encode(std::as_bytes(std::span(sealed)));
}

std::optional<std::string> OpaqueIds::parse(std::string_view text) const {
  const auto raw = hex_decode(text);
  // One id has one name.
  if (!raw || hex_encode(as_bytes(*raw)) != text) return std::nullopt;
  if (raw->size() == kBytes && !is_hidden(*raw)) return raw;
  if (raw->size() != kAesBlockBytes) return std::nullopt;
  Block sealed;
  std::copy(raw->begin(), raw->end(), sealed.begin());
  const Block block = apply_aes(secret(), Direction::decrypt, sealed);
  const std::string all(block.begin(), block.end());
  const std::string id = all.substr(0, kBytes);
  const bool is_ours = is_hidden(id) && all.find_first_not_of('\0', kBytes) == std::string::npos;
  return is_ours ? std::optional(id) : std::nullopt;
}

}  // namespace gabion
