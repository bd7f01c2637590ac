#include "server/tls/acme/renewal.h"

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>

#include "common/pki/authority.h"
#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "gateway/http/address.h"
#include "server/admin/json_texts.h"

namespace gabion::serve::acme {
namespace {

constexpr std::size_t kCertificateFileMax = 1 * MiB;
// Let's Encrypt allows five failures an hour.
constexpr Duration kFirstWait = std::chrono::minutes(1), kLongestWait = std::chrono::hours(12);
constexpr int kWaitGrows = 3;
constexpr Duration kLongestWaitAfterRestart = std::chrono::minutes(15);
constexpr Duration kShortLife = std::chrono::days(10);
constexpr Duration kAdviceInterval = std::chrono::hours(6);
constexpr Duration kShortestAdviceInterval = std::chrono::minutes(1), kLongestAdviceInterval = std::chrono::hours(12);
// Begins the certificate's file, before the directory's URL. Readers of PEM pass over it.
constexpr std::string_view kIssuerLine = "# ACME directory: ";

WallMicros wall_span(Duration duration) { return static_cast<WallMicros>(duration / std::chrono::microseconds(1)); }

}  // namespace

Renewal::Renewal(Wish wish, std::unique_ptr<PosixDisk> disk, Clock& clock, Rng& rng)
    : wish_(std::move(wish)), disk_(std::move(disk)), clock_(clock), rng_(rng) {}

Result<std::unique_ptr<Renewal>> Renewal::open(Wish wish, const std::string& state, Clock& clock, Rng& rng) {
  TRY(const auto directory, gateway::http::Address::parse(wish.directory));
  std::error_code code;
  std::filesystem::create_directories(state, code);
  if (code) return errno_error(code.value(), "acme.state: cannot create", state).as(Errc::invalid);
  TRY(auto disk, PosixDisk::open_root(state));
  std::unique_ptr<Renewal> renewal(new Renewal(std::move(wish), std::move(disk), clock, rng));
  // Each authority has its own, so that trying another one first costs nothing.
  renewal->account_file_ = directory.host + ".account.pem";
  renewal->file_ = directory.host + ".certificate.pem";
  renewal->attempts_file_ = directory.host + ".attempts.json";
  TRY_OK(renewal->make_files());
  renewal->load_attempts();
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

// --- Attempts ---

std::string Renewal::subject() const {
  std::string out = wish_.directory;
  for (const std::string& host : wish_.hosts) out += " " + host;
  return out;
}

// A file that is damaged, or is about other hosts or another authority, is as good as none.
void Renewal::load_attempts() {
  const auto text = read_file(*disk_, attempts_file_, kCertificateFileMax);
  boost::system::error_code code;
  const boost::json::value parsed = boost::json::parse(text ? *text : "", code);
  if (code || !parsed.is_object() || text_or_none(parsed.get_object(), "for") != subject()) return;
  const boost::json::object& kept = parsed.get_object();
  attempts_.not_before = attempts_.not_before_restart = parse_iso_date(text_or_none(kept, "notBefore")).value_or(0);
  const std::uint64_t seconds = parse_u64(text_or_none(kept, "waitSeconds")).value_or(0);
  attempts_.wait = std::chrono::seconds(std::min<std::uint64_t>(seconds, kLongestWait / std::chrono::seconds(1)));
  attempts_.key = text_or_none(kept, "key");
  // The process may have ended between writing the certificate and removing this file.
  if (!pki::belongs_to(chain_, attempts_.key)) attempts_.order = text_or_none(kept, "order");
}

Result<void> Renewal::save_attempts() const {
  boost::json::object out;
  out["for"] = subject();
  out["notBefore"] = iso_date(attempts_.not_before_restart);
  out["waitSeconds"] = std::to_string(attempts_.wait / std::chrono::seconds(1));
  out["order"] = attempts_.order;
  out["key"] = attempts_.order.empty() ? "" : attempts_.key;
  return replace_file(*disk_, attempts_file_, boost::json::serialize(out) + "\n");
}

// --- When ---

// A stored file may not name its authority.
bool Renewal::is_wanted_certificate() const {
  const bool is_from_another =
      chain_.starts_with(kIssuerLine) && !chain_.starts_with(std::string(kIssuerLine) + wish_.directory + "\n");
  return !is_from_another && pki::is_issued_for(chain_, wish_.hosts);
}

Result<void> Renewal::ask_for_advice(Transport& transport) {
  if (clock_.now() < next_advice_) return {};
  if (clock_.wall() < attempts_.not_before || !is_wanted_certificate()) return {};
  next_advice_ = clock_.now() + kAdviceInterval;
  TRY(const std::optional<Advice> advice, ask_advice(transport, wish_, chain_));
  if (!advice) return {};
  if (advice->retry_after != Duration::zero()) {
    next_advice_ = clock_.now() + std::clamp(advice->retry_after, kShortestAdviceInterval, kLongestAdviceInterval);
  }
  if (!advice_ || advice_->start != advice->start || advice_->end != advice->end) {
    advised_ = advice->start + rng_.below(advice->end - advice->start);
  }
  advice_ = advice;
  return {};
}

bool Renewal::is_due() const {
  const WallMicros now = clock_.wall();
  if (now < attempts_.not_before) return false;
  const auto validity = pki::read_validity(chain_);
  if (!validity || !is_wanted_certificate() || !attempts_.order.empty() || (advice_ && now >= advised_)) return true;
  const WallMicros life = validity->not_after - validity->not_before;
  return now >= validity->not_before + (life < wall_span(kShortLife) ? life / 2 : life / 3 * 2);
}

// --- How ---

Result<void> Renewal::obtain(AcmeClient& client) {
  if (attempts_.order.empty()) attempts_.key = pki::make_key();
  AcmeClient::History history;
  if (is_wanted_certificate()) history.replaced = chain_;
  history.order = attempts_.order;
  history.keep_order = [this](const std::string& order) {
    attempts_.order = order;
    return save_attempts();
  };
  TRY(const std::string chain, client.obtain(wish_, attempts_.key, history));
  std::string text = std::string(kIssuerLine) + wish_.directory + "\n" + attempts_.key + chain;
  TRY_OK(replace_file(*disk_, file_, text));
  chain_ = std::move(text);
  return {};
}

Result<void> Renewal::renew(Transport& transport, Challenges& challenges, Pause pause) {
  attempts_.wait = std::clamp(attempts_.wait * kWaitGrows, kFirstWait, kLongestWait);
  attempts_.not_before = clock_.wall() + wall_span(attempts_.wait);
  TRY(const std::string account, read_file(*disk_, account_file_, kCertificateFileMax));
  TRY(const pki::AccountKey account_key, pki::AccountKey::load(account));
  AcmeClient client(transport, account_key, challenges, std::move(pause));
  auto obtained = obtain(client);
  if (obtained) {
    attempts_ = Attempts();
    advice_.reset();
    // Not at once: advice to renew each certificate as soon as it is issued must not become a loop.
    next_advice_ = clock_.now() + std::chrono::hours(1);
    (void)disk_->remove(attempts_file_);  // load_attempts() sees that one which stays is over
    return obtained;
  }
  if (!client.reached() || obtained.error().code == Errc::cancelled) return obtained;
  const WallMicros now = clock_.wall();
  attempts_.not_before = now + wall_span(std::max(attempts_.wait, client.retry_after()));
  attempts_.not_before_restart =
      now + wall_span(std::max(std::min(attempts_.wait, kLongestWaitAfterRestart), client.retry_after()));
  (void)save_attempts();  // the first error is the one to tell, and the pause holds in memory
  return obtained;
}

}  // namespace gabion::serve::acme
