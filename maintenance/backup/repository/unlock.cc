#include "maintenance/backup/repository/unlock.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>

#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "maintenance/backup/repository/files.h"

namespace gabion::repository {
namespace {

constexpr std::string_view kFormatStart = "Gabion backup repository\nformat ";
constexpr std::size_t kIdBytes = 16;
constexpr std::uint32_t kScryptLog2NMax = 20;
constexpr std::uint32_t kScryptR = 8;
constexpr std::uint32_t kScryptPMax = 4;

Result<SecretKey> stretch(const Unlock& unlock, std::string_view passphrase) {
  std::array<std::byte, kKeyBytes> bytes{};
  const int ok =
      EVP_PBE_scrypt(passphrase.data(), passphrase.size(), reinterpret_cast<const unsigned char*>(unlock.salt().data()),
                     unlock.salt().size(), std::uint64_t{1} << unlock.log2_n(), unlock.r(), unlock.p(), 2 * GiB,
                     reinterpret_cast<unsigned char*>(bytes.data()), bytes.size());
  SecretKey key(bytes);
  OPENSSL_cleanse(bytes.data(), bytes.size());
  if (ok != 1) return Error(Errc::exhausted, "there is not enough memory to derive a key from the passphrase");
  return key;
}

}  // namespace

std::string id_of_key(const SecretKey& key) {
  return hex_encode(as_bytes(hmac_sha256(as_text(key.view()), "id").substr(0, kIdBytes)));
}

std::string format_text(std::string_view id) { return fmt::format("{}{}\nid {}\n", kFormatStart, kFormat, id); }

Result<std::string> parse_format(std::string_view text) {
  Error malformed(Errc::corrupt, "it is no format file");
  if (!text.starts_with(kFormatStart)) return malformed;
  const auto lines = split(text.substr(kFormatStart.size()), '\n');
  const auto format = lines.empty() ? std::nullopt : parse_u64(lines[0]);
  if (format > kFormat) {
    return Error(Errc::invalid,
                 fmt::format("the repository has format {}, and this version of Gabion reads only format {}: use a "
                             "newer version",
                             *format, kFormat));
  }
  if (lines.size() < 2 || !lines[1].starts_with("id ")) return malformed;
  std::string id(lines[1].substr(3));
  if (id.size() != 2 * kIdBytes || !hex_decode(id) || text != format_text(id)) return malformed;
  return id;
}

Result<std::string> make_unlock(const SecretKey& key, std::string_view passphrase, std::string_view name, std::uint32_t log2_n,
                                Rng& rng) {
  Unlock unlock;
  unlock.set_salt(random_bytes(rng, kKeyBytes));
  unlock.set_log2_n(log2_n);
  unlock.set_r(kScryptR);
  unlock.set_p(1);
  TRY(const SecretKey stretched, stretch(unlock, passphrase));
  unlock.set_wrapped_key(wrap_key(stretched, key, name, rng));
  std::string file = unlock.SerializeAsString();
  append_be32(file, crc32c(0, as_bytes(file)));
  return file;
}

Result<Unlock> parse_unlock(std::string_view file) {
  const std::string body(file.substr(0, file.size() - std::min(file.size(), sizeof(std::uint32_t))));
  std::string expected = body;
  append_be32(expected, crc32c(0, as_bytes(body)));
  Unlock unlock;
  if (file != expected || !unlock.ParseFromString(body)) return Error(Errc::corrupt, "its checksum is wrong");
  if (unlock.log2_n() == 0 || unlock.log2_n() > kScryptLog2NMax || unlock.r() != kScryptR || unlock.p() == 0 ||
      unlock.p() > kScryptPMax) {
    return Error(Errc::corrupt, "its scrypt parameters are out of range");
  }
  return unlock;
}

Result<SecretKey> unlock_key(const Unlock& unlock, std::string_view passphrase, std::string_view name) {
  TRY(const SecretKey stretched, stretch(unlock, passphrase));
  return unwrap_key(stretched, unlock.wrapped_key(), name);
}

}  // namespace gabion::repository
