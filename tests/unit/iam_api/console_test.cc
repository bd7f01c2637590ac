// The sessions of the console: how they begin and end, and what other sites can do with a user's browser.
#include "gateway/console/console.h"

#include <fmt/format.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "gateway/iam_api/totp.h"
#include "tests/support/helpers/web_token_signer.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;
namespace console = gateway::console;

// Keeps both halves of a session, as the web application does.
class Browser {
 public:
  Browser(gateway::http::Handler& console, sim::SimWorld& world) : console_(console), world_(world) {}

  // Returns the error's code, or "" for a success.
  std::string send(const std::string& method, const std::string& route, const boost::json::object& fields = {}) {
    const std::string body = boost::json::serialize(fields);
    auto head = request(method, "/console/api/" + route, headers);
    head.headers.push_back({"cookie", "other=1; " + cookie});
    if (!key.empty()) head.headers.push_back({"x-gabion-console", key});
    head.encrypted = encrypted;
    FakeExchange exchange(std::move(head), {body});
    world_.run(console_.handle(exchange));
    answer = boost::json::parse(exchange.body()).as_object();
    if (const auto set = exchange.header("set-cookie")) {
      CHECK(set->find(encrypted ? "; Path=/console; Secure; HttpOnly; SameSite=Strict" : "console; HttpOnly") !=
            std::string::npos);
      cookie = set->substr(0, set->find(';'));
    }
    if (answer.contains("key")) key = console::text_in(answer, "key");
    return answer.contains("error") ? console::text_in(answer["error"].as_object(), "code") : "";
  }
  std::string sign_in(const std::string& user = "Bob", const std::string& password = "Correct-horse",
                      const std::string& code = "") {
    return send("POST", "session", {{"user", user}, {"password", password}, {"code", code}});
  }
  bool is_in() { return send("GET", "session").empty() && answer["session"].is_object(); }

  std::string cookie, key = "none";
  std::vector<gateway::http::Header> headers = {{"host", "admin.example.com"}};
  bool encrypted = true;
  boost::json::object answer;

 private:
  gateway::http::Handler& console_;
  sim::SimWorld& world_;
};

struct ConsoleWorld : ApiWorld {
  ConsoleWorld() {
    bob = user("Bob");
    REQUIRE(call(root, "Action=CreateLoginProfile&UserName=Bob&Password=Correct-horse").status == 200);
  }
  // For Bob. Returns its seed.
  std::string enable_device(const std::string& name) {
    const Reply made = call(root, "Action=CreateVirtualMFADevice&VirtualMFADeviceName=" + name);
    const auto& device = *here.directory.tenant("default")->data().devices.find(name);
    std::string seed = *here.directory.secrets().open(device.seed(), device.id());
    const std::string form =
        fmt::format("Action=EnableMFADevice&UserName=Bob&SerialNumber={}&AuthenticationCode1={}&AuthenticationCode2={}",
                    made.text("SerialNumber"), code(seed, 1), code(seed));
    REQUIRE(call(root, form).status == 200);
    return seed;
  }
  std::string code(const std::string& seed, std::uint64_t back = 0) {
    return api::totp_code(seed, api::totp_step(world.clock().wall()) - back);
  }
  static console::OpenId::Settings openid_settings() {
    console::OpenId::Settings out;
    out.issuer = "https://accounts.google.com";
    out.create_users = "@corp.example";
    out.client_id = "gabion";
    out.tenant = "default";
    out.user_claim = "email";
    return out;
  }
  console::Console::Options options() {
    console::Console::Options out;
    out.audit = &trail;
    out.openid = &openid;
    return out;
  }

  Keys bob;
  const api::Backend backend{here.directory, here.accounts, sessions, providers, world.clock(), world.rng()};
  const console::OpenId openid{openid_settings(), web, providers};
  console::Console handler{backend, options()};
  Browser browser{handler, world};
};

TEST_CASE("a session needs its cookie and its key, and the token of a presigned URL is neither") {
  ConsoleWorld world;
  CHECK_FALSE(world.browser.is_in());
  CHECK(world.browser.send("POST", "presign") == "NotSignedIn");
  REQUIRE(world.browser.sign_in().empty());
  CHECK(world.browser.answer["session"].at("arn") == "arn:aws:iam::default:user/Bob");
  Browser second(world.handler, world.world);
  REQUIRE(second.sign_in().empty());
  const auto works = [&](const std::string& cookie, const std::string& key) {
    Browser other = world.browser;
    other.cookie = cookie;
    other.key = key;
    return other.is_in();
  };
  const std::string cookie = world.browser.cookie, key = world.browser.key;
  CHECK(works(cookie, key));
  CHECK_FALSE(works("", key));
  CHECK_FALSE(works(cookie, second.key));
  CHECK(works(second.cookie + "; " + cookie, key));  // a page on another port has added one
  const std::string name = cookie.substr(0, cookie.find('=') + 1);
  CHECK_FALSE(works(name + cookie.substr(cookie.find('.') + 1), key));

  // The holder of an STS session knows its secret, and so could derive both halves.
  console::Visitor lent;
  const Keys session = world.call(world.bob, "Action=GetSessionToken").keys();
  lent.claims.set_secret_key(session.secret_key);
  lent.token = session.token;
  CHECK_FALSE(works(name + lent.cookie(), lent.key()));
}

TEST_CASE("a failed sign-in tells nothing, and guessing is soon stopped") {
  ConsoleWorld world;
  world.user("Tom");  // has no password
  Browser& browser = world.browser;
  CHECK(browser.sign_in("Bob", "guess") == "SignInFailed");
  const boost::json::object first = browser.answer;
  for (const char* name : {"Tom", "ROOT", "Eve"}) {
    browser.sign_in(name, "guess");
    CHECK(browser.answer == first);
  }
  CHECK(world.trail.kept.back().error == "SignInFailed");
  CHECK(world.trail.kept.back().detail.empty());  // there is no such user, so it could be a password
  CHECK(browser.send("POST", "session", {{"tenant", "acme"}, {"user", "Bob"}, {"password", "Correct-horse"}}) == "SignInFailed");
  CHECK(browser.send("POST", "session", {{"access_key", "nobody"}, {"secret_key", "nobody"}}) == "SignInFailed");
  for (int i = 0; i < 4; ++i) browser.sign_in("Bob", "guess");
  CHECK(browser.sign_in() == "SlowDown");
  world.wait(5min);
  CHECK(browser.sign_in().empty());
}

TEST_CASE("only a root signs in with a key, since a user's key would avoid the second factor") {
  ConsoleWorld world;
  CHECK(world.browser.sign_in(world.bob.access_key, world.bob.secret_key) == "AccessDenied");
  CHECK(world.browser.sign_in(world.root.access_key, world.root.secret_key).empty());
  CHECK(world.browser.answer["session"].at("root") == true);
  CHECK(world.trail.kept.back().detail == world.root.access_key);
  world.user("ROOT");
  CHECK(world.browser.sign_in(world.root.access_key, world.root.secret_key) == "SignInFailed");  // the name is a user's
}

TEST_CASE("a user with a second factor needs a code, which counts once") {
  ConsoleWorld world;
  const std::string seed = world.enable_device("phone");
  world.wait(30s);
  CHECK(world.browser.sign_in() == "SignInFailed");
  CHECK(world.browser.sign_in("Bob", "Correct-horse", "000000") == "SignInFailed");
  const std::string now = world.code(seed);
  CHECK(world.browser.sign_in("Bob", "Correct-horse", now).empty());
  CHECK(world.browser.answer["session"].at("second_factor") == true);
  CHECK(world.browser.sign_in("Bob", "Correct-horse", now) == "SignInFailed");
}

TEST_CASE("a wrong code counts against all devices of a user, and a right one against none") {
  ConsoleWorld world;
  const std::string phone = world.enable_device("phone"), tablet = world.enable_device("tablet");
  const auto enters = [&](const std::string& code) { return world.browser.sign_in("Bob", "Correct-horse", code).empty(); };
  for (int i = 0; i < 5; ++i) {
    world.wait(30s);
    CHECK(enters(world.code(tablet)));
  }
  CHECK(enters(world.code(phone)));
  world.wait(30s);
  for (int i = 0; i < 5; ++i) CHECK_FALSE(enters("00000"));
  CHECK_FALSE(enters(world.code(phone)));
  CHECK_FALSE(enters(world.code(tablet)));
  world.wait(300s);
  CHECK(enters(world.code(tablet)));
}

TEST_CASE("a temporary password must be changed first, and a change ends the other sessions") {
  ConsoleWorld world;
  REQUIRE(world.call(world.root, "Action=UpdateLoginProfile&UserName=Bob&PasswordResetRequired=true").status == 200);
  Browser other(world.handler, world.world);
  Browser& browser = world.browser;
  REQUIRE(other.sign_in().empty());
  REQUIRE(browser.sign_in().empty());
  for (const char* route : {"iam", "presign", "disk/disks"}) CHECK(browser.send("POST", route) == "PasswordChangeRequired");
  const auto change = [&](const std::string& old_one, const std::string& new_one) {
    return browser.send("POST", "password", {{"old_password", old_one}, {"new_password", new_one}});
  };
  CHECK(change("wrong", "Battery-staple") == "AccessDenied");
  for (const char* bad : {"Correct-horse", "weak", ""}) CHECK(change("Correct-horse", bad) == "InvalidArgument");
  CHECK(change("Correct-horse", "Battery-staple").empty());
  REQUIRE(browser.is_in());
  CHECK(browser.answer["session"].at("must_change_password") == false);
  CHECK_FALSE(other.is_in());
  CHECK(change("Battery-staple", "Another-one-7") == "AccessDenied");  // no policy allows it
}

TEST_CASE("a session ends with its time, and with its user") {
  ConsoleWorld world;
  REQUIRE(world.browser.sign_in().empty());
  REQUIRE(world.run(world.here.accounts.enable_user(Context(), world.IamWorld::root(), "Bob", false)).has_value());
  CHECK_FALSE(world.browser.is_in());
  REQUIRE(world.run(world.here.accounts.enable_user(Context(), world.IamWorld::root(), "Bob", true)).has_value());
  world.wait(11h);
  CHECK(world.browser.is_in());
  world.wait(1h);
  CHECK_FALSE(world.browser.is_in());
}

TEST_CASE("a stolen session ends with a sign-out, and stays ended after the next sign-in") {
  ConsoleWorld world;
  for (const auto& [name, password] : {std::pair("Bob", "Correct-horse"), std::pair("ROOT", "secret of root")}) {
    REQUIRE(world.browser.sign_in(name, password).empty());
    Browser thief = world.browser;
    CHECK(thief.is_in());
    CHECK(world.browser.send("DELETE", "session").empty());
    CHECK_FALSE(thief.is_in());
    REQUIRE(world.browser.sign_in(name, password).empty());
    CHECK(world.browser.is_in());
    CHECK_FALSE(thief.is_in());
  }
}

TEST_CASE("requests of other origins are refused, also from the same site") {
  ConsoleWorld world;
  REQUIRE(world.browser.sign_in().empty());
  const std::vector<gateway::http::Header> foreign = {{"origin", "https://evil.example"},
                                                      {"origin", "https://admin.example.com:9000"},
                                                      {"origin", "null"},
                                                      {"sec-fetch-site", "same-site"}};
  for (const auto& header : foreign) {
    Browser other = world.browser;
    other.headers.push_back(header);
    CHECK(other.send("DELETE", "session") == "CrossSiteRequest");
    CHECK(other.sign_in() == "CrossSiteRequest");
  }
  Browser form = world.browser;
  form.key.clear();
  CHECK(form.sign_in() == "CrossSiteRequest");
  CHECK(world.browser.is_in());
}

TEST_CASE("plain HTTP needs the operator's consent") {
  ConsoleWorld world;
  REQUIRE(world.browser.sign_in().empty());
  world.browser.encrypted = false;
  CHECK_FALSE(world.browser.is_in());
  CHECK(world.browser.answer["server"].at("sign_in") == false);
  CHECK(world.browser.sign_in() == "TlsRequired");
  auto options = world.options();
  options.plain_http = true;
  console::Console allowing(world.backend, std::move(options));
  Browser browser(allowing, world.world);
  browser.encrypted = false;
  CHECK(browser.sign_in().empty());
  CHECK(browser.answer["server"].at("insecure") == true);
}

TEST_CASE("a sign-in that a strict audit log cannot record gives no session") {
  ConsoleWorld world;
  world.trail.strict = world.trail.breaks = true;
  CHECK(world.browser.sign_in() == "ServiceUnavailable");
  CHECK(world.browser.cookie.empty());
}

TEST_CASE("an identity provider signs in an existing user, by a verified claim of a token for this sign-in") {
  ConsoleWorld world;
  Browser& browser = world.browser;
  world.user("ann@example.com");
  const std::string issuer = world.openid.settings().issuer, secret(64, 'a');
  const WebTokenSigner signer(WebTokenSigner::Kind::p256), stranger(WebTokenSigner::Kind::p256);
  CHECK(browser.send("POST", "openid", {{"openid_secret", secret}}) == "ProviderFailed");
  world.web.publish(issuer, signer.key_set());
  world.web.documents[api::discovery_url(issuer)].insert(
      1, fmt::format(R"("authorization_endpoint":"{0}/auth","token_endpoint":"{0}/token",)", issuer));
  CHECK(browser.send("POST", "openid", {{"openid_secret", "short"}}) == "InvalidArgument");
  REQUIRE(browser.send("POST", "openid", {{"openid_secret", secret}}).empty());
  const std::string url = console::text_in(browser.answer, "url");
  const auto asked = api::Parameters::parse(url.substr(url.find('?') + 1));
  CHECK(asked->get("redirect_uri") == "https://admin.example.com/console/");
  CHECK(asked->get("code_challenge") == base64url(sha256(as_bytes(secret))));

  const auto finish = [&](const boost::json::object& changes, const WebTokenSigner& by) {
    boost::json::object claims{{"iss", issuer},
                               {"sub", "7"},
                               {"aud", "gabion"},
                               {"nonce", asked->get("nonce")},
                               {"email", "Ann@example.com"},
                               {"email_verified", true},
                               {"exp", world.world.clock().wall() / 1'000'000 + 60}};
    for (const auto& change : changes) claims[change.key()] = change.value();
    world.web.documents[issuer + "/token"] = fmt::format(R"({{"id_token":"{}"}})", by.token(boost::json::serialize(claims)));
    return browser.send("POST", "session", {{"openid_code", "c"}, {"openid_secret", secret}});
  };
  CHECK(finish({}, stranger) == "ProviderFailed");
  CHECK(finish({{"nonce", "other"}}, signer) == "ProviderFailed");
  CHECK(finish({{"aud", "other"}}, signer) == "ProviderFailed");
  CHECK(finish({{"email_verified", false}}, signer) == "AccessDenied");
  CHECK(finish({{"email", "eve@example.com"}}, signer) == "AccessDenied");
  CHECK(finish({{"email", ""}}, signer) == "AccessDenied");
  REQUIRE(finish({}, signer).empty());
  CHECK(browser.answer["session"].at("user") == "ann@example.com");
  CHECK(world.web.requests[issuer + "/token"].body.find("code_verifier=" + secret) != std::string::npos);
  Browser thief = browser;
  CHECK(browser.send("DELETE", "session").empty());
  CHECK_FALSE(thief.is_in());

  // Only an account that the company manages gets a new user.
  CHECK(finish({{"sub", "8"}, {"email", "bob@corp.example"}}, signer) == "AccessDenied");
  REQUIRE(finish({{"sub", "8"}, {"email", "bob@corp.example"}, {"hd", "corp.example"}}, signer).empty());
  CHECK(browser.answer["session"].at("user") == "bob@corp.example");
}

}  // namespace
}  // namespace gabion::test
