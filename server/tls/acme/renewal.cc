#include "server/tls/acme/renewal.h"

#include <algorithm>
#include <filesystem>

#include "common/pki/authority.h"
#include "common/pki/server_certificate.h"

namespace gabion::serve::acme {
namespace {

constexpr std::size_t kCertificateFileMax = 1 * MiB;
// Let's Encrypt allows five failures an hour.
constexpr Duration kFirstWait = std::chrono::minutes(1), kLongestWait = std::chrono::hours(12);
constexpr int kWaitGrows = 3;

}  // namespace

Renewal::Renewal(Wish wish, std::unique_ptr<PosixDisk> disk, Clock& clock, Rng& rng)
    : wish_(std::move(wish)), disk_(std::move(disk)), clock_(clock), rng_(rng), wait_(kFirstWait) {}

Result<std::unique_ptr<Renewal>> Renewal::open(Wish wish, const std::string& state, Clock& clock, Rng& rng) {
  TRY(const auto directory, gateway::http::Address::parse(wish.directory));
  std::error_code code;
  std::filesystem::create_directories(state, code);
  if (code) return Error(Errc::invalid, "acme.state: cannot create " + state + ": " + code.message());
  TRY(auto disk, PosixDisk::open_root(state));
  std::unique_ptr<Renewal> renewal(new Renewal(std::move(wish), std::move(disk), clock, rng));
  // Each authority has its own, so that trying another one first costs nothing.
  renewal->account_file_ = directory.host + ".account.pem";
  renewal->file_ = directory.host + ".certificate.pem";
  TRY_OK(renewal->make_files());
  return renewal;
}

Result<void> Renewal::make_files() {
  const auto account = read_file(*disk_, account_file_, kCertificateFileMax);
  if (!account) {
    if (account.error().code != Errc::not_found) return account.error();
    TRY_OK(replace_file(*disk_, account_file_, pki::make_key()));
  }
  const auto kept = read_file(*disk_, file_, kCertificateFileMax);
  if (kept) chain_ = *kept;
  if (kept || kept.error().code != Errc::not_found) return kept ? Result<void>() : kept.error();
  const std::string key = pki::make_key();
  TRY(chain_, pki::make_placeholder(key, wish_.hosts, clock_, rng_));
  return replace_file(*disk_, file_, key + chain_);
}

bool Renewal::is_due() const {
  if (clock_.now() < not_before_) return false;
  const auto validity = pki::read_validity(chain_);
  if (!validity || !pki::is_issued_for(chain_, wish_.hosts)) return true;
  return clock_.wall() >= validity->not_before + (validity->not_after - validity->not_before) / 3 * 2;
}

Result<void> Renewal::renew(Transport& transport, Challenges& challenges, Pause pause) {
  not_before_ = clock_.now() + wait_;
  wait_ = std::min(wait_ * kWaitGrows, kLongestWait);
  TRY(const std::string account, read_file(*disk_, account_file_, kCertificateFileMax));
  TRY(const pki::AccountKey account_key, pki::AccountKey::load(account));
  const std::string key = pki::make_key();
  AcmeClient client(transport, account_key, challenges, std::move(pause));
  TRY(std::string chain, client.obtain(wish_, key));
  TRY_OK(replace_file(*disk_, file_, key + chain));
  chain_ = std::move(chain);
  not_before_ = TimePoint::min();
  wait_ = kFirstWait;
  return {};
}

}  // namespace gabion::serve::acme
