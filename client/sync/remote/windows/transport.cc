#include "client/sync/remote/windows/transport.h"

#define SECURITY_WIN32
#include <schannel.h>
#include <security.h>
#include <algorithm>
#include <cstring>
#include <memory>
#include <string>

namespace gabion::sync::remote {
namespace {

// libcurl is built without IDN, so it is ASCII.
std::wstring host_of(CURL* easy) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parts(curl_url(), curl_url_cleanup);
  char *url = nullptr, *text = nullptr;
  curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &url);
  curl_url_set(parts.get(), CURLUPART_URL, url, 0);
  if (curl_url_get(parts.get(), CURLUPART_HOST, &text, 0) != CURLUE_OK) return L"";
  std::wstring host(text, text + std::strlen(text));
  curl_free(text);
  return host.starts_with(L'[') ? host.substr(1, host.size() - 2) : host;
}

bool is_trusted_for(const CERT_CONTEXT* certificate, std::wstring host) {
  std::string server_usage = szOID_PKIX_KP_SERVER_AUTH;
  char* usage = server_usage.data();
  CERT_CHAIN_PARA wanted{};
  wanted.cbSize = sizeof wanted;
  wanted.RequestedUsage.Usage = {1, &usage};
  const CERT_CHAIN_CONTEXT* chain = nullptr;
  if (host.empty() || !CertGetCertificateChain(nullptr, certificate, nullptr, certificate->hCertStore, &wanted,
                                               CERT_CHAIN_CACHE_END_CERT, nullptr, &chain))
    return false;
  SSL_EXTRA_CERT_CHAIN_POLICY_PARA server{{sizeof server}, AUTHTYPE_SERVER, 0, host.data()};
  CERT_CHAIN_POLICY_PARA policy{sizeof policy, 0, &server};
  CERT_CHAIN_POLICY_STATUS verdict{};
  verdict.cbSize = sizeof verdict;
  const bool is_trusted = chain->TrustStatus.dwErrorStatus == CERT_TRUST_NO_ERROR &&
                          CertVerifyCertificateChainPolicy(CERT_CHAIN_POLICY_SSL, chain, &policy, &verdict) &&
                          verdict.dwError == 0;
  CertFreeCertificateChain(chain);
  return is_trusted;
}

}  // namespace

void await_sockets(CURLM* multi, int milliseconds) {
  constexpr int kSelectMsMax = 100;  // curl_multi_wakeup() does not end a select()
  fd_set reading{}, writing{}, failing{};
  int highest = 0;
  curl_multi_fdset(multi, &reading, &writing, &failing, &highest);
  if (writing.fd_count == 0) {
    curl_multi_poll(multi, nullptr, 0, milliseconds, nullptr);
    return;
  }
  failing = writing;  // where Winsock reports a refused connection
  timeval limit{0, 1000L * std::min(milliseconds, kSelectMsMax)};
  select(0, &reading, &writing, &failing, &limit);
}

bool is_peer_trusted(CURL* easy) {
  const curl_tlssessioninfo* session = nullptr;
  if (curl_easy_getinfo(easy, CURLINFO_TLS_SSL_PTR, &session) != CURLE_OK || session->internals == nullptr) return false;
  const CERT_CONTEXT* certificate = nullptr;
  auto* const context = static_cast<CtxtHandle*>(session->internals);
  if (QueryContextAttributesW(context, SECPKG_ATTR_REMOTE_CERT_CONTEXT, static_cast<void*>(&certificate)) != SEC_E_OK)
    return false;
  const bool is_trusted = is_trusted_for(certificate, host_of(easy));
  CertFreeCertificateContext(certificate);
  return is_trusted;
}

}  // namespace gabion::sync::remote
