#include "server/tls/acme/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "server/admin/json_texts.h"
#include "server/tls/acme/signature.h"

namespace gabion::serve::acme {
namespace {

using boost::json::array;
using boost::json::object;

constexpr int kNonceTries = 15;
constexpr int kLooks = 60;
constexpr Duration kFirstPause = std::chrono::milliseconds(500), kLongestPause = std::chrono::seconds(8);
constexpr Duration kLongestAskedPause = std::chrono::minutes(1);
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

// RFC 9773, section 4.1.
Result<std::string> certificate_id(std::string_view chain) {
  TRY(const pki::Issuance issuance, pki::read_issuance(chain));
  return base64url_encode(as_bytes(issuance.authority_key)) + "." + base64url_encode(as_bytes(issuance.serial));
}

Result<object> document_of(const Answer& answer, const std::string& url) {
  if (answer.status != 200) return Error(Errc::unavailable, fmt::format("{} answered {}", url, answer.status));
  return parse(answer.body);
}

}  // namespace

Result<std::optional<Advice>> ask_advice(Transport& transport, const Wish& wish, std::string_view chain) {
  TRY(const Answer listed, transport.ask("GET", wish.directory, ""));
  TRY(const object directory, document_of(listed, wish.directory));
  std::string url = text_or_none(directory, "renewalInfo");
  if (url.empty()) return std::optional<Advice>();
  TRY(const std::string id, certificate_id(chain));
  url += url.ends_with('/') ? id : "/" + id;
  TRY(const Answer answer, transport.ask("GET", url, ""));
  TRY(const object information, document_of(answer, url));
  const auto* window = information.if_contains("suggestedWindow");
  const auto time_of = [&](std::string_view name) {
    return window != nullptr && window->is_object() ? parse_iso_date(text_or_none(window->get_object(), name)) : std::nullopt;
  };
  const auto start = time_of("start"), end = time_of("end");
  if (!start || !end || *end <= *start) return Error(Errc::invalid, "the ACME server suggested no valid renewal window");
  return std::optional(Advice{*start, *end, answer.retry_after});
}

// --- Requests ---

Result<Answer> AcmeClient::ask(std::string_view method, const std::string& url, const std::string& body) {
  status_ = 0;
  retry_after_ = Duration::zero();
  TRY(Answer answer, transport_.ask(method, url, body));
  reached_ = true;
  status_ = answer.status;
  retry_after_ = answer.retry_after;
  return answer;
}

Result<Answer> AcmeClient::post_once(const std::string& url, std::string_view payload) {
  if (nonce_.empty()) {
    TRY(const Answer fresh, ask("HEAD", new_nonce_, ""));
    nonce_ = fresh.nonce;
    if (nonce_.empty()) return Error(Errc::unavailable, "the ACME server returned no nonce");
  }
  Address to;
  to.url = url;
  to.nonce = std::exchange(nonce_, {});
  to.account = account_;
  TRY(Answer answer, ask("POST", url, sign_request(key_, to, payload)));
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
    if (!pause_(std::max(pause, std::min(retry_after_, kLongestAskedPause))))
      return Error(Errc::cancelled, "the server is stopping");
    pause = std::min(2 * pause, kLongestPause);
  }
  return Error(Errc::deadline, "timed out waiting for the ACME server to process " + url);
}

// --- The steps ---

Result<void> AcmeClient::enter(const Wish& wish) {
  TRY(const Answer answer, ask("GET", wish.directory, ""));
  TRY(const object directory, document_of(answer, wish.directory));
  advises_ = directory.contains("renewalInfo");
  TRY(new_nonce_, need_text(directory, "newNonce"));
  TRY(new_order_, need_text(directory, "newOrder"));
  TRY(const std::string new_account, need_text(directory, "newAccount"));
  object account;
  account["termsOfServiceAgreed"] = true;
  auto& contacts = account["contact"].emplace_array();
  for (const std::string& contact : wish.contacts) contacts.push_back(boost::json::string("mailto:" + contact));
  if (!wish.binding_id.empty()) {
    account["externalAccountBinding"] = boost::json::parse(bind_account(key_, new_account, wish.binding_id, wish.binding_key));
  }
  account_.clear();
  // The same account when there is one for the key.
  const auto entered = post(new_account, boost::json::serialize(account));
  if (!entered) {
    const auto* meta = directory.if_contains("meta");
    const auto* required =
        meta != nullptr && meta->is_object() ? meta->get_object().if_contains("externalAccountRequired") : nullptr;
    if (required == nullptr || *required != true || !wish.binding_id.empty()) return entered.error();
    return entered.error().followed_by(" (this CA needs acme.eab_key_id and acme.eab_key_file)").as(Errc::denied);
  }
  if (entered->location.empty()) return Error(Errc::invalid, "the ACME server returned no account URL");
  account_ = entered->location;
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

// Whether it has a certificate, or can still get one.
Result<bool> AcmeClient::is_alive(const std::string& order) {
  const auto now = read(order);
  if (!now && status_ / 100 == 4 && status_ != 429) return false;
  if (!now) return now.error();
  const std::string status = text_or_none(*now, "status");
  return status == "ready" || status == "processing" || status == "valid";
}

// Its URL, once all hosts are answered for.
Result<std::string> AcmeClient::place_order(const Wish& wish, const std::string& replaced) {
  object wanted = new_order(wish.hosts);
  if (const auto id = certificate_id(replaced); id && advises_) wanted["replaces"] = *id;
  auto placed = post(new_order_, boost::json::serialize(wanted));
  // The certificate may be replaced already, or belong to another account.
  if (!placed && status_ / 100 == 4 && status_ != 429 && wanted.erase("replaces") != 0) {
    placed = post(new_order_, boost::json::serialize(wanted));
  }
  TRY(const Answer ordered, std::move(placed));
  if (ordered.location.empty()) return Error(Errc::invalid, "the ACME server returned no order URL");
  TRY(const object order, parse(ordered.body));
  const array& authorizations = list_in(order, "authorizations");
  if (authorizations.size() > wish.hosts.size()) {
    return Error(Errc::invalid, "the ACME server wants to validate more hosts than were requested");
  }
  for (const auto& url : authorizations) {
    if (url.is_string()) TRY_OK(answer_for(std::string(url.get_string())));
  }
  return ordered.location;
}

Result<std::string> AcmeClient::obtain(const Wish& wish, const std::string& key, const History& history) {
  struct Cleanup {
    Challenges& challenges;
    ~Cleanup() { challenges.clear(); }
  } const cleanup{challenges_};
  TRY_OK(enter(wish));
  std::string order = history.order;
  TRY(const bool alive, order.empty() ? Result<bool>(false) : is_alive(order));
  if (!alive) {
    if (!order.empty()) TRY_OK(history.keep_order(""));
    TRY(order, place_order(wish, history.replaced));
  }
  TRY(const object ready, wait_for(order, "ready"));
  if (text_or_none(ready, "status") == "ready") {
    TRY(const std::string finalize, need_text(ready, "finalize"));
    TRY(const std::string request, pki::make_server_request(key, wish.hosts));
    object last;
    last["csr"] = base64url_encode(as_bytes(request));
    TRY_OK(history.keep_order(order));
    TRY_OK(post(finalize, boost::json::serialize(last)));
  }
  TRY(const object done, wait_for(order, "valid"));
  TRY(const std::string certificate, need_text(done, "certificate"));
  TRY(const Answer chain, post(certificate, ""));
  if (!pki::is_issued_for(chain.body, wish.hosts) || !pki::belongs_to(chain.body, key)) {
    TRY_OK(history.keep_order(""));
    return Error(Errc::invalid, "the ACME server issued a certificate that does not match the request");
  }
  return chain.body;
}

}  // namespace gabion::serve::acme
