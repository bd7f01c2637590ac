#include "server/tls/certificates.h"

#include <algorithm>

#include "common/log.h"
#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "common/text_file.h"
#include "server/tls/acme/signature.h"

namespace gabion::serve {
namespace {

constexpr Duration kFilesInterval = std::chrono::seconds(5);
constexpr Duration kSlice = std::chrono::milliseconds(50);  // stopping waits no longer
constexpr WallMicros kCertificateDay = 86'400'000'000;

// Programs renew a certificate when a third of its lifetime is left, or earlier. One that is signed by its own key is renewed by
// a person, who needs a day.
WallMicros warning_time(const std::string& chain, const pki::Validity& validity) {
  const WallMicros life = validity.not_after - std::min(validity.not_before, validity.not_after);
  return std::clamp<WallMicros>(life / 4, pki::is_issued_for(chain, {}) ? 0 : kCertificateDay, 14 * kCertificateDay);
}

}  // namespace

Result<void> Certificates::open(MetricsRegistry& registry) {
  if (!config_.speaks_tls()) return {};
  std::vector<net::CertificateFiles> files;
  for (std::size_t i = 0; i < config_.tls_certificates.size(); ++i) {
    files.push_back({config_.tls_certificates[i], config_.tls_keys[i]});
  }
  if (!config_.acme_directory.empty()) TRY_OK(open_renewal(files));
  auto loaded = net::TlsContext::load(files);
  if (!loaded) return loaded.error().as(Errc::invalid);
  tls_ = std::move(*loaded);
  for (const net::CertificateFiles& each : files) served_.push_back({each.chain});
  note_loaded({});
  for (std::size_t i = 0; i < files.size(); ++i) {
    registry.add("gabion_tls_certificate_expires_seconds", "Expiry time of the certificate served to clients, in Unix seconds.",
                 "file=\"" + label_value(files[i].chain) + "\"", [tls = tls_, i] {
                   const auto validity = pki::read_validity(tls->chains()[i]);
                   return validity ? static_cast<double>(validity->not_after) / 1e6 : 0;
                 });
  }
  return {};
}

Result<void> Certificates::open_renewal(std::vector<net::CertificateFiles>& files) {
  acme::Wish wish;
  wish.directory = config_.acme_directory;
  wish.contacts = config_.acme_contacts;
  wish.hosts = config_.acme_names;
  wish.binding_id = config_.acme_eab_key_id;
  if (wish.binding_id.empty() != config_.acme_eab_key_file.empty()) {
    return Error(Errc::invalid, "acme.eab_key_id and acme.eab_key_file must be set together");
  }
  if (!wish.binding_id.empty()) {
    const auto text = read_secret_file(config_.acme_eab_key_file);
    const auto key = text ? acme::base64url_decode(*text) : std::nullopt;
  if (!text) return text.error().within("acme.eab_key_file").as(Errc::invalid);
  if (!key) return Error(Errc::invalid, "acme.eab_key_file: the key is not base64url");
    wish.binding_key = *key;
  }
  TRY(renewal_, acme::Renewal::open(std::move(wish), config_.acme_state, clock_, rng_));
  TRY(transport_, acme::HttpsTransport::make(config_.acme_ca_file, clock_, [this] { return stopping_.is_set(); }));
  files.push_back({renewal_->file(), renewal_->file()});
  if (renewal_->next_attempt() != 0) set_acme_error("the last attempt before the node's start failed; see its log");
  if (renewal_->next_attempt() > clock_.wall()) {
    LOG(warn, "serve", "the last attempt to obtain a certificate failed",
        field("next_attempt", iso_date(renewal_->next_attempt())));
  }
  return {};
}

void Certificates::start() {
  if (!tls_) return;
  thread_ = std::make_unique<IoThread>("certificates");
  spawn(thread_->executor(), gate_, "certificates", watch());
}

task<void> Certificates::stop() {
  stopping_.set();
  return gate_.close();
}

void Certificates::reload() {
  if (!tls_) return;
  const auto done = tls_->reload();
  note_loaded(done);
  if (done) LOG(info, "serve", "certificates reloaded");
  else LOG(error, "serve", "cannot reload certificates, keeping the old ones", field("error", done.error().message));
}

task<void> Certificates::watch() {
  while (!stopping_) {
    look();
    co_await stopping_.sleep(clock_, kFilesInterval);
  }
}

void Certificates::look() {
  if (const auto asked = renewal_ ? renewal_->ask_for_advice(*transport_) : Result<void>(); !asked && !stopping_) {
    LOG(warn, "serve", "cannot ask the CA when to renew the certificate", field("error", asked.error().message));
  }
  if (renewal_ && renewal_->is_due()) renew();
  const auto changed = tls_->refresh();
  if (!changed || *changed) note_loaded(changed ? Result<void>() : changed.error());
  if (!changed) {
    LOG(error, "serve", "cannot use the new certificates, keeping the old ones", field("error", changed.error().message));
  } else if (*changed) {
    LOG(info, "serve", "new certificates are in use");
  }
}

void Certificates::renew() {
  const auto done = renewal_->renew(*transport_, challenges_, [this](Duration duration) { return pause(duration); });
  if (!stopping_) set_acme_error(done ? "" : done.error().message);
  if (done) LOG(info, "serve", "obtained a certificate", field("from", config_.acme_directory));
  else if (!stopping_) {
    LOG(error, "serve", "cannot obtain a certificate, keeping the old one", field("from", config_.acme_directory),
        field("error", done.error().message), field("next_attempt", iso_date(renewal_->next_attempt())));
  }
}

void Certificates::set_acme_error(std::string error) {
  const std::lock_guard lock(mutex_);
  acme_error_ = std::move(error);
}

void Certificates::note_loaded(const Result<void>& loaded) {
  const std::lock_guard lock(mutex_);
  load_error_ = loaded ? "" : loaded.error().message;
  const std::vector<std::string> chains = tls_->chains();
  for (std::size_t i = 0; i < served_.size(); ++i) {
    const auto validity = pki::read_validity(chains[i]);
    served_[i].not_after = validity ? validity->not_after : 0;
    served_[i].warn_from = validity ? validity->not_after - std::min(validity->not_after, warning_time(chains[i], *validity)) : 0;
  }
}

std::vector<metadata::cluster::CertificateFault> Certificates::faults() const {
  using Fault = metadata::cluster::CertificateFault;
  std::vector<Fault> out;
  const auto add = [&out](Fault::Kind kind) -> Fault& {
    out.emplace_back().set_kind(kind);
    return out.back();
  };
  const WallMicros now = clock_.wall();
  const std::lock_guard lock(mutex_);
  for (const Served& served : served_) {
    if (now < served.warn_from) continue;
    Fault& fault = add(now > served.not_after ? Fault::EXPIRED : Fault::EXPIRES);
    fault.set_file(served.file);
    fault.set_not_after_us(served.not_after);
  }
  if (!acme_error_.empty()) add(Fault::ACME_FAILS).set_error(acme_error_);
  if (!load_error_.empty()) add(Fault::LOAD_FAILS).set_error(load_error_);
  return out;
}

bool Certificates::pause(Duration duration) {
  asio::io_context io(1);
  Gate gate;
  for (Duration slept{}; slept < duration && !stopping_; slept += kSlice) {
    spawn(io.get_executor(), gate, "pause", clock_.sleep(std::min(kSlice, duration - slept)));
    io.run();
    io.restart();
  }
  return !stopping_;
}

}  // namespace gabion::serve
