// The library is loaded on first use and not linked: it has 12 MB and exists for x86-64 only, and programs that encrypt little,
// such as the sync client, should not depend on it.
#include "common/check.h"
#include "common/crypto/gcm.h"

#if defined(__x86_64__)
#include <intel-ipsec-mb.h>
#include <openssl/crypto.h>

#include <cstring>
#include <string>

#include "common/shared_library.h"

namespace gabion {
namespace {

// Version 2.0 has GCM code for VAES with AVX2, but chooses it only along with other code that needs GFNI, which AMD's Zen 3
// lacks.
void use_vaes_without_gfni(SharedLibrary& library, IMB_MGR& manager) {
  constexpr std::uint64_t kVaes = IMB_FEATURE_VAES | IMB_FEATURE_VPCLMULQDQ;
  if ((manager.features & (kVaes | IMB_FEATURE_GFNI)) != kVaes) return;
  IMB_MGR changed = manager;
  const auto find = [&library]<class Function>(Function*& function, const std::string& name) {
    function = library.find<Function>(("aes_gcm_" + name + "_vaes_avx2").c_str());
    return function != nullptr;
  };
  if (find(changed.gcm256_pre, "pre_256") && find(changed.gcm256_init, "init_256") &&
      find(changed.gcm256_enc_update, "enc_256_update") && find(changed.gcm256_enc_finalize, "enc_256_finalize") &&
      find(changed.gcm256_dec_update, "dec_256_update") && find(changed.gcm256_dec_finalize, "dec_256_finalize")) {
    manager = changed;
  }
}

// The manager is the library's table of functions for this processor. The GCM functions keep no state in it.
IMB_MGR* load_ipsec_mb() {
  const std::string name = "libIPSec_MB.so." + std::to_string(IMB_VERSION_NUM >> 16);
  SharedLibrary library({name.c_str()}, RTLD_NOW);
  const auto version = library.find<decltype(imb_get_version)>("imb_get_version");
  const auto features = library.find<decltype(imb_get_feature_flags)>("imb_get_feature_flags");
  const auto allocate = library.find<decltype(alloc_mb_mgr)>("alloc_mb_mgr");
  const auto initialise = library.find<decltype(init_mb_mgr_auto)>("init_mb_mgr_auto");
  const auto error = library.find<decltype(imb_get_errno)>("imb_get_errno");
  if (!version || !features || !allocate || !initialise || !error) return nullptr;
  if (version() >> 8 != IMB_VERSION_NUM >> 8) return nullptr;  // its structures change between minor versions
  if ((features() & IMB_CPUFLAGS_AVX2) != IMB_CPUFLAGS_AVX2) return nullptr;
  IMB_MGR* const manager = allocate(0);
  if (manager == nullptr) return nullptr;
  initialise(manager, nullptr);
  if (error(manager) != 0 || (manager->features & IMB_FEATURE_SELF_TEST_PASS) == 0) return nullptr;
  use_vaes_without_gfni(library, *manager);
  return manager;
}

IMB_MGR* ipsec_mb() {
  static IMB_MGR* const manager = load_ipsec_mb();
  return manager;
}

class IpsecMbGcm final : public Gcm {
 public:
  explicit IpsecMbGcm(const SecretKey& key) { IMB_AES256_GCM_PRE(manager_, key.view().data(), &key_); }
  ~IpsecMbGcm() override {
    ::explicit_bzero(&key_, sizeof key_);
    ::explicit_bzero(&sealing_, sizeof sealing_);
  }
  IpsecMbGcm(const IpsecMbGcm&) = delete;
  IpsecMbGcm& operator=(const IpsecMbGcm&) = delete;

  void begin_seal(const Nonce& nonce, ByteView aad) override {
    IMB_AES256_GCM_INIT(manager_, &key_, &sealing_, raw(nonce), raw(aad), aad.size());
  }

  void update(ByteView plain, std::byte* out) override {
    if (!plain.empty()) IMB_AES256_GCM_ENC_UPDATE(manager_, &key_, &sealing_, raw(out), raw(plain), plain.size());
  }

  void finish_seal(std::byte* tag) override { IMB_AES256_GCM_ENC_FINALIZE(manager_, &key_, &sealing_, raw(tag), kTagBytes); }

  bool open(const Nonce& nonce, ByteView aad, std::span<const ByteView> ciphertext, AeadTag tag, std::byte* out) override {
    // The library reports a refused argument only by writing no tag, so the initial value must not match.
    AeadTag computed = tag;
    computed[0] = ~computed[0];
    alignas(64) gcm_context_data opening{};
    IMB_AES256_GCM_INIT(manager_, &key_, &opening, raw(nonce), raw(aad), aad.size());
    for (const ByteView piece : ciphertext) {
      if (!piece.empty()) IMB_AES256_GCM_DEC_UPDATE(manager_, &key_, &opening, raw(out), raw(piece), piece.size());
      out += piece.size();
    }
    IMB_AES256_GCM_DEC_FINALIZE(manager_, &key_, &opening, raw(computed.data()), kTagBytes);
    ::explicit_bzero(&opening, sizeof opening);
    return CRYPTO_memcmp(computed.data(), tag.data(), kTagBytes) == 0;
  }

 private:
  static const std::uint8_t* raw(ByteView bytes) { return reinterpret_cast<const std::uint8_t*>(bytes.data()); }
  static std::uint8_t* raw(std::byte* bytes) { return reinterpret_cast<std::uint8_t*>(bytes); }

  alignas(64) gcm_key_data key_;
  alignas(64) gcm_context_data sealing_;
  IMB_MGR* const manager_ = ipsec_mb();
};

}  // namespace

bool has_ipsec_mb() { return ipsec_mb() != nullptr; }

std::unique_ptr<Gcm> make_ipsec_mb_gcm(const SecretKey& key) {
  GABION_CHECK(has_ipsec_mb(), "only an engine that this machine has is chosen");
  return std::make_unique<IpsecMbGcm>(key);
}

}  // namespace gabion

#else

namespace gabion {

bool has_ipsec_mb() { return false; }

std::unique_ptr<Gcm> make_ipsec_mb_gcm(const SecretKey&) {
  GABION_CHECK(false, "only an engine that this machine has is chosen");
}

}  // namespace gabion

#endif
