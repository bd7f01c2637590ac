#include "server/tls/certificates.h"

#include "common/log.h"
#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "common/text_file.h"
#include "server/tls/acme/signature.h"

namespace gabion::serve {
namespace {

constexpr Duration kFilesInterval = std::chrono::seconds(5);
constexpr Duration kSlice = std::chrono::milliseconds(50);  // stopping waits no longer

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
  if (auto done = tls_->reload(); done) LOG(info, "serve", "certificates reloaded");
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
  if (!changed) {
    LOG(error, "serve", "cannot use the new certificates, keeping the old ones", field("error", changed.error().message));
  } else if (*changed) {
    LOG(info, "serve", "new certificates are in use");
  }
}

void Certificates::renew() {
  const auto done = renewal_->renew(*transport_, challenges_, [this](Duration duration) { return pause(duration); });
  if (done) LOG(info, "serve", "obtained a certificate", field("from", config_.acme_directory));
  else if (!stopping_) {
    LOG(error, "serve", "cannot obtain a certificate, keeping the old one", field("from", config_.acme_directory),
        field("error", done.error().message), field("next_attempt", iso_date(renewal_->next_attempt())));
  }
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
