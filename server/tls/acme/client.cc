#include "server/tls/acme/client.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "common/pki/server_certificate.h"
#include "server/admin/json_texts.h"
#include "server/tls/acme/signature.h"

namespace gabion::serve::acme {
namespace {

using boost::json::array;
using boost::json::object;

constexpr int kNonceTries = 5;
constexpr int kLooks = 60;
constexpr Duration kFirstPause = std::chrono::milliseconds(500), kLongestPause = std::chrono::seconds(8);
constexpr std::size_t kTokenMax = 256;

Result<std::string> need_text(const object& from, std::string_view name) {
  std::string text = text_or_none(from, name);
  if (text.empty()) return Error(Errc::invalid, fmt::format("the ACME response has no \"{}\"", name));
  return text;
}

const array& list_in(const object& from, std::string_view name) {
  static const array kNone;
  const auto* value = from.if_contains(name);
  return value == nullptr || !value->is_array() ? kNone : value->get_array();
}

Result<object> parse(const std::string& body) {
  boost::system::error_code code;
  auto parsed = boost::json::parse(body, code);
  if (code || !parsed.is_object()) return Error(Errc::invalid, "the ACME response is not a JSON object");
  return std::move(parsed.get_object());
}

// RFC 7807, with what happened to each host where that is told.
std::string describe(const object& problem) {
  std::string out = text_or_none(problem, "detail");
  if (out.empty()) out = text_or_none(problem, "type");
  for (const auto& item : list_in(problem, "subproblems")) {
    if (item.is_object()) out += "; " + text_or_none(item.get_object(), "detail");
  }
  return out.substr(0, 1000);
}

// Why an order or an authorization has failed.
std::string reason_in(const object& failed) {
  const auto* error = failed.if_contains("error");
  if (error != nullptr && error->is_object()) return describe(error->get_object());
  for (const auto& item : list_in(failed, "challenges")) {
    if (!item.is_object()) continue;
    if (std::string reason = reason_in(item.get_object()); !reason.empty()) return reason;
  }
  return {};
}

bool is_token(std::string_view text) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  return !text.empty() && text.size() <= kTokenMax && text.find_first_not_of(kLetters) == text.npos;
}

object new_order(const std::vector<std::string>& hosts) {
  object order;
  auto& identifiers = order["identifiers"].emplace_array();
  for (const std::string& host : hosts) {
    object identifier;
    identifier["type"] = "dns";
    identifier["value"] = host;
    identifiers.push_back(std::move(identifier));
  }
  return order;
}

}  // namespace

// --- Requests ---

Result<Answer> AcmeClient::post_once(const std::string& url, std::string_view payload) {
  if (nonce_.empty()) {
    TRY(const Answer fresh, transport_.ask("HEAD", new_nonce_, ""));
    nonce_ = fresh.nonce;
    if (nonce_.empty()) return Error(Errc::unavailable, "the ACME server returned no nonce");
  }
  Address to;
  to.url = url;
  to.nonce = std::exchange(nonce_, {});
  to.account = account_;
  TRY(Answer answer, transport_.ask("POST", url, sign_request(key_, to, payload)));
  nonce_ = answer.nonce;
  return answer;
}

Result<Answer> AcmeClient::post(const std::string& url, std::string_view payload) {
  for (int tries = 1;; ++tries) {
    TRY(Answer answer, post_once(url, payload));
    if (answer.status < 400) return answer;
    const auto problem = parse(answer.body);
    if (!problem) return Error(Errc::unavailable, fmt::format("{} answered {}", url, answer.status));
    const bool stale = text_or_none(*problem, "type") == "urn:ietf:params:acme:error:badNonce";
    if (!stale || tries == kNonceTries) return Error(Errc::denied, describe(*problem));
  }
}

Result<object> AcmeClient::read(const std::string& url) {
  TRY(const Answer answer, post(url, ""));
  return parse(answer.body);
}

Result<object> AcmeClient::wait_for(const std::string& url, std::string_view wanted) {
  Duration pause = kFirstPause;
  for (int look = 0; look < kLooks; ++look) {
    TRY(object now, read(url));
    const std::string status = text_or_none(now, "status");
    if (status == wanted || status == "valid") return now;
    if (status != "pending" && status != "processing" && status != "ready") {
      return Error(Errc::denied, fmt::format("the ACME server returned {}: {}", status, reason_in(now)));
    }
    if (!pause_(pause)) return Error(Errc::cancelled, "the server is stopping");
    pause = std::min(2 * pause, kLongestPause);
  }
  return Error(Errc::deadline, "timed out waiting for the ACME server to process " + url);
}

// --- The steps ---

Result<void> AcmeClient::enter(const Wish& wish) {
  TRY(const Answer answer, transport_.ask("GET", wish.directory, ""));
  if (answer.status != 200) return Error(Errc::unavailable, fmt::format("{} answered {}", wish.directory, answer.status));
  TRY(const object directory, parse(answer.body));
  TRY(new_nonce_, need_text(directory, "newNonce"));
  TRY(new_order_, need_text(directory, "newOrder"));
  TRY(const std::string new_account, need_text(directory, "newAccount"));
  object account;
  account["termsOfServiceAgreed"] = true;
  auto& contacts = account["contact"].emplace_array();
  for (const std::string& contact : wish.contacts) contacts.push_back(boost::json::string("mailto:" + contact));
  account_.clear();
  // The same account when there is one for the key.
  TRY(const Answer entered, post(new_account, boost::json::serialize(account)));
  if (entered.location.empty()) return Error(Errc::invalid, "the ACME server returned no account URL");
  account_ = entered.location;
  return {};
}

Result<void> AcmeClient::answer_for(const std::string& authorization) {
  TRY(const object asked, read(authorization));
  if (text_or_none(asked, "status") == "valid") return {};
  for (const auto& item : list_in(asked, "challenges")) {
    if (!item.is_object() || text_or_none(item.get_object(), "type") != "http-01") continue;
    const std::string token = text_or_none(item.get_object(), "token");
    if (!is_token(token)) return Error(Errc::invalid, "the ACME server returned an invalid token");
    TRY(const std::string url, need_text(item.get_object(), "url"));
    challenges_.add(token, key_authorization(key_, token));
    TRY_OK(post(url, "{}"));
    TRY_OK(wait_for(authorization, "valid"));
    return {};
  }
  return Error(Errc::denied, "the ACME server offers no http-01 challenge");
}

Result<std::string> AcmeClient::obtain(const Wish& wish, const std::string& key) {
  struct Cleanup {
    Challenges& challenges;
    ~Cleanup() { challenges.clear(); }
  } const cleanup{challenges_};
  TRY_OK(enter(wish));
  TRY(const Answer ordered, post(new_order_, boost::json::serialize(new_order(wish.hosts))));
  if (ordered.location.empty()) return Error(Errc::invalid, "the ACME server returned no order URL");
  TRY(const object order, parse(ordered.body));
  const array& authorizations = list_in(order, "authorizations");
  if (authorizations.size() > wish.hosts.size()) {
    return Error(Errc::invalid, "the ACME server wants to validate more hosts than were requested");
  }
  for (const auto& url : authorizations) {
    if (url.is_string()) TRY_OK(answer_for(std::string(url.get_string())));
  }
  TRY(const object ready, wait_for(ordered.location, "ready"));
  TRY(const std::string finalize, need_text(ready, "finalize"));
  TRY(const std::string request, pki::make_server_request(key, wish.hosts));
  object last;
  last["csr"] = base64url_encode(as_bytes(request));
  TRY_OK(post(finalize, boost::json::serialize(last)));
  TRY(const object done, wait_for(ordered.location, "valid"));
  TRY(const std::string certificate, need_text(done, "certificate"));
  TRY(const Answer chain, post(certificate, ""));
  if (!pki::is_issued_for(chain.body, wish.hosts) || !pki::belongs_to(chain.body, key)) {
    return Error(Errc::invalid, "the ACME server issued a certificate that does not match the request");
  }
  return chain.body;
}

}  // namespace gabion::serve::acme
