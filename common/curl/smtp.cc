#include "common/curl/smtp.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>

#include "common/curl/library.h"
#include "common/net/tls.h"

namespace gabion::curl {
namespace {

// RFC 5321, section 4.5.3.2: five minutes for the greeting, which libcurl counts as connecting, and ten for the slowest reply.
constexpr long kMailConnectSeconds = 300, kMailReplySeconds = 600;
constexpr std::size_t kMailReplyMax = 200;

// libcurl tries only the strongest mechanism that the server offers, which may need a Kerberos ticket or a password that the
// server stores in the clear. The connection has TLS, so the simple ones are safe. A later group is for servers without them.
constexpr std::array kMailMechanisms = {"AUTH=PLAIN;AUTH=LOGIN", "AUTH=CRAM-MD5;AUTH=NTLM", "AUTH=DIGEST-MD5", "AUTH=*"};
constexpr const char* kNoMailMechanism = "no_mechanism";

// Follows the commands and replies of one connection.
struct MailDialogue {
  std::string_view unsent;
  const std::function<bool()>& stopping;
  std::string reply = {};      // the last line that answered the last command before QUIT
  std::size_t recipients = 0;  // that have been named
  bool has_authenticated = false, has_begun_data = false, has_quit = false;  // or has tried to

  bool is_accepted() const { return has_begun_data && reply.starts_with("250"); }
  void note_command(std::string_view line) {
    has_quit |= line == "QUIT\r\n";
    if (has_quit) return;
    reply.clear();
    has_authenticated |= line.starts_with("AUTH ");
    has_begun_data |= recipients != 0 && line == "DATA\r\n";
    if (line.starts_with("RCPT TO:")) ++recipients;
  }

  static std::size_t give(char* data, std::size_t, std::size_t size, void* self) {
    std::string_view& rest = static_cast<MailDialogue*>(self)->unsent;
    const std::size_t given = rest.copy(data, size);
    rest.remove_prefix(given);
    return given;
  }
  static int trace(CURL*, curl_infotype type, char* data, std::size_t size, void* self) {
    MailDialogue& dialogue = *static_cast<MailDialogue*>(self);
    if (type == CURLINFO_HEADER_OUT) dialogue.note_command({data, size});
    if (type != CURLINFO_HEADER_IN || dialogue.has_quit) return 0;
    dialogue.reply.assign(data, std::min(size, kMailReplyMax));
    std::erase_if(dialogue.reply, [](char c) { return c < ' ' || c > '~'; });
    return 0;
  }
  // The reply to QUIT changes nothing, so it is awaited only until the next poll.
  static int poll(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    const MailDialogue& dialogue = *static_cast<MailDialogue*>(self);
    return dialogue.has_quit || dialogue.stopping() ? 1 : 0;
  }
};

Error mail_failure(CURLcode code, const std::string& url, const Envelope& envelope, std::string_view detail,
                   const MailDialogue& dialogue) {
  const bool is_permanent = dialogue.reply.starts_with('5');
  const std::string cause = is_permanent || dialogue.reply.starts_with('4') ? dialogue.reply : std::string(detail);
  if (dialogue.recipients != 0) {
    const std::string what = dialogue.has_begun_data ? "the message" : envelope.to.at(dialogue.recipients - 1);
    if (is_permanent) return {Errc::denied, fmt::format("{} refuses {}: {}", url, what, cause)};
    return {Errc::exhausted, fmt::format("{} does not take {} at present: {}", url, what, cause)};
  }
  switch (code) {
    case CURLE_LOGIN_DENIED: return {Errc::unavailable, fmt::format("{} refuses the user or password: {}", url, cause)};
    case CURLE_USE_SSL_FAILED:
      return {Errc::unavailable, url + " offers no STARTTLS; use another port, or --no-tls in a trusted network"};
    case CURLE_PEER_FAILED_VERIFICATION:
      return {Errc::unavailable, fmt::format("the certificate of {} is not trusted: {}", url, detail)};
    case CURLE_SSL_CONNECT_ERROR:
      return {Errc::unavailable, fmt::format("TLS with {} failed; a port with STARTTLS needs smtp:// ({})", url, detail)};
    case CURLE_OPERATION_TIMEDOUT:
      return {Errc::unavailable, url + " does not answer; if the port has implicit TLS, as 465 does, it needs smtps://"};
    default: return {Errc::unavailable, fmt::format("cannot send email through {}: {}", url, cause)};
  }
}

Result<void> try_mail(const MailServer& server, const Envelope& envelope, Duration limit, const char* mechanisms,
                      MailDialogue& dialogue) {
  TRY(const Library* const lib, library());
  TRY(const auto trust, net::make_web_context("", server.ca_text));
  std::array<char, CURL_ERROR_SIZE> detail{};
  std::unique_ptr<curl_slist, decltype(lib->slist_free_all)> to(nullptr, lib->slist_free_all);
  for (const std::string& address : envelope.to) {
    curl_slist* const head = lib->slist_append(to.get(), address.c_str());
    if (head == nullptr) return Error(Errc::unavailable, "out of memory for a message");
    if (!to) to.reset(head);
  }
  const std::unique_ptr<CURL, decltype(lib->easy_cleanup)> easy(lib->easy_init(), lib->easy_cleanup);
  if (!easy) return Error(Errc::unavailable, "out of memory for a message");
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = lib->easy_setopt(easy.get(), option, value);
  };
  constexpr const char* kNoFile = nullptr;
  // The path is the name for EHLO. Servers often refuse a bare host name there.
  set(CURLOPT_URL, (server.url + "/" + envelope.from.substr(envelope.from.find('@') + 1)).c_str());
  set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);
  set(CURLOPT_ERRORBUFFER, detail.data());
  set(CURLOPT_CONNECTTIMEOUT, kMailConnectSeconds);
  set(CURLOPT_SERVER_RESPONSE_TIMEOUT, kMailReplySeconds);
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, kMailReplySeconds);
  set(CURLOPT_TIMEOUT, static_cast<long>(limit / std::chrono::seconds(1)));
  set(CURLOPT_FORBID_REUSE, 1L);  // so that QUIT is sent while the callbacks apply
  set(CURLOPT_USE_SSL, static_cast<long>(server.no_tls ? CURLUSESSL_NONE : CURLUSESSL_ALL));
  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  set(CURLOPT_CAINFO, kNoFile);
  set(CURLOPT_CAPATH, kNoFile);
  set(CURLOPT_SSL_CTX_DATA, trust.get());
  set(
      CURLOPT_SSL_CTX_FUNCTION, +[](CURL*, void* context, void* trusted) {
        net::trust_like(static_cast<ssl_ctx_st*>(context), static_cast<ssl_ctx_st*>(trusted));
        return CURLE_OK;
      });
  if (!server.user.empty()) {
    set(CURLOPT_USERNAME, server.user.c_str());
    set(CURLOPT_PASSWORD, server.password.c_str());
    set(CURLOPT_LOGIN_OPTIONS, mechanisms);
  }
  set(CURLOPT_MAIL_FROM, envelope.from.c_str());
  set(CURLOPT_MAIL_RCPT, to.get());
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_READDATA, &dialogue);
  set(CURLOPT_READFUNCTION, &MailDialogue::give);
  set(CURLOPT_DEBUGDATA, &dialogue);
  set(CURLOPT_DEBUGFUNCTION, &MailDialogue::trace);
  set(CURLOPT_VERBOSE, 1L);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFODATA, &dialogue);
  set(CURLOPT_XFERINFOFUNCTION, &MailDialogue::poll);
  if (code == CURLE_OK) code = lib->easy_perform(easy.get());
  if (code == CURLE_OK || dialogue.is_accepted()) return {};
  if (code == CURLE_LOGIN_DENIED && !dialogue.has_authenticated) {
    return Error(Errc::unavailable, server.url + " offers no way to sign in with a password", {.reason = kNoMailMechanism});
  }
  return mail_failure(code, server.url, envelope, detail[0] != '\0' ? detail.data() : lib->easy_strerror(code), dialogue);
}

}  // namespace

Result<void> send_mail(const MailServer& server, const Envelope& envelope, Duration limit,
                       const std::function<bool()>& stopping) {
  Result<void> sent;
  for (const char* const mechanisms : kMailMechanisms) {
    MailDialogue dialogue{envelope.message, stopping};
    sent = try_mail(server, envelope, limit, mechanisms, dialogue);
    if (sent || !sent.error().is(kNoMailMechanism)) break;
  }
  return sent;
}

}  // namespace gabion::curl
