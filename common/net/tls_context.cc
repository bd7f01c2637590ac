#include "common/net/tls_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <csignal>
#include <cstring>

#include "common/bytes.h"
#include "common/check.h"
#include "common/net/tls_setup.h"
#include "common/text_file.h"

namespace gabion::net {
namespace {

constexpr std::uintmax_t kFileBytesMax = 1 * MiB;

// HTTP/1.1 for clients that ask by ALPN; clients that offer only other protocols go on without.
int choose_protocol(SSL*, const unsigned char** out, unsigned char* out_length, const unsigned char* offered,
                    unsigned offered_length, void*) {
  static constexpr unsigned char kOurs[] = "\x08http/1.1";
  unsigned char* chosen = nullptr;
  if (SSL_select_next_proto(&chosen, out_length, kOurs, sizeof kOurs - 1, offered, offered_length) !=
      OPENSSL_NPN_NEGOTIATED) {
    return SSL_TLSEXT_ERR_NOACK;
  }
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

Result<std::shared_ptr<SSL_CTX>> make_context(const std::string& certificates, const std::string& key) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return tls_error("no TLS context");
  SSL_CTX* c = context.get();
  apply_common_settings(c);
  SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);  // tickets resume sessions without memory here
  SSL_CTX_set_alpn_select_cb(c, choose_protocol, nullptr);
  TRY_OK(use_certificates(c, certificates));
  TRY_OK(use_key(c, key));
  return context;
}

// The contexts of all certificates but the first, for choose_certificate().
using Others = std::vector<std::shared_ptr<SSL_CTX>>;

bool is_for(const SSL_CTX* context, const char* host) {
  return X509_check_host(SSL_CTX_get0_certificate(context), host, 0, 0, nullptr) == 1;
}

int choose_certificate(SSL* ssl, int*, void* others) {
  const char* const host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (host == nullptr || is_for(SSL_get_SSL_CTX(ssl), host)) return SSL_TLSEXT_ERR_OK;
  for (const auto& other : *static_cast<const Others*>(others)) {
    if (!is_for(other.get(), host)) continue;
    SSL_set_SSL_CTX(ssl, other.get());
    break;
  }
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace

TlsContext::TlsContext(std::vector<CertificateFiles> files) : files_(std::move(files)) {
  // OpenSSL writes to sockets without MSG_NOSIGNAL: a peer that has gone must not end the process.
  std::signal(SIGPIPE, SIG_IGN);
}

Result<std::shared_ptr<TlsContext>> TlsContext::load(std::vector<CertificateFiles> files) {
  if (files.empty()) return Error(Errc::invalid, "TLS needs a certificate");
  std::shared_ptr<TlsContext> context(new TlsContext(std::move(files)));
  TRY_OK(context->reload());
  return context;
}

Result<std::vector<TlsContext::Pair>> TlsContext::read_files() const {
  std::vector<Pair> pairs;
  for (const CertificateFiles& files : files_) {
    Pair& pair = pairs.emplace_back();
    TRY(pair.chain, read_text_file(files.chain, kFileBytesMax));
    TRY(pair.key, read_text_file(files.key, kFileBytesMax));
  }
  return pairs;
}

Result<void> TlsContext::reload() { return use(read_files()); }

Result<bool> TlsContext::refresh() {
  const auto pairs = read_files();
  {
    const std::lock_guard lock(mutex_);
    if (pairs ? *pairs == seen_ : pairs.error().message == seen_error_) return false;
  }
  TRY_OK(use(pairs));
  return true;
}

Result<void> TlsContext::use(const Result<std::vector<Pair>>& pairs) {
  {
    const std::lock_guard lock(mutex_);
    seen_ = pairs ? *pairs : std::vector<Pair>();
    seen_error_ = pairs ? std::string() : pairs.error().message;
  }
  if (!pairs) return pairs.error();
  auto fresh = std::make_shared<Material>();
  fresh->pairs = *pairs;
  for (std::size_t i = 0; i < pairs->size(); ++i) {
    const auto context = make_context((*pairs)[i].chain, (*pairs)[i].key);
    if (!context) return context.error().within(files_[i].chain + ", " + files_[i].key).as(Errc::invalid);
    // OpenSSL has drawn ticket keys for the first context: they become everybody's.
    if (i == 0) SSL_CTX_get_tlsext_ticket_keys(context->get(), fresh->ticket_keys.data(), fresh->ticket_keys.size());
  }
  const std::lock_guard lock(mutex_);
  material_ = std::move(fresh);
  generation_.fetch_add(1);
  return {};
}

std::vector<std::string> TlsContext::chains() const {
  std::vector<std::string> out;
  const auto current = material();
  for (const Pair& pair : current->pairs) out.push_back(pair.chain);
  return out;
}

std::shared_ptr<const TlsContext::Material> TlsContext::material() const {
  const std::lock_guard lock(mutex_);
  return material_;
}

std::shared_ptr<SSL_CTX> ThreadTls::current() {
  const std::uint64_t generation = source_.generation_.load();
  if (generation == generation_) return context_;
  const auto material = source_.material();
  std::shared_ptr<SSL_CTX> first;
  const auto others = std::make_shared<Others>();
  for (const auto& pair : material->pairs) {
    auto context = make_context(pair.chain, pair.key);
    GABION_CHECK(context.has_value(), "a certificate that was good is refused");
    if (first) others->push_back(std::move(*context));
    else first = std::move(*context);
  }
  auto keys = material->ticket_keys;
  SSL_CTX_set_tlsext_ticket_keys(first.get(), keys.data(), keys.size());
  SSL_CTX_set_tlsext_servername_callback(first.get(), choose_certificate);
  SSL_CTX_set_tlsext_servername_arg(first.get(), others.get());
  SSL_CTX* const raw = first.get();
  context_ = std::shared_ptr<SSL_CTX>(raw, [first, others](SSL_CTX*) {});  // the others live as long as the first
  generation_ = generation;
  return context_;
}

}  // namespace gabion::net
