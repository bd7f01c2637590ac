// The console as a browser sees it: who gets in and how, what he is shown, and what others could do with his browser.
#include "gateway/console/console.h"
#include "gateway/iam_api/totp.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kMaySee = R"({"Version":"2012-10-17","Statement":[
    {"Effect":"Allow","Action":"iam:ListAccessKeys","Resource":"*"},
    {"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"arn:aws:s3:::*"},
    {"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::photos"}]})";

// Keeps the cookie, and follows what forms and redirections say.
class Browser {
 public:
  explicit Browser(gateway::http::Handler& console, sim::SimWorld& world) : console_(console), world_(world) {}

  Reply get(const std::string& path) { return ask(request("GET", path, headers()), {}); }
  Reply post(const std::string& path, const std::string& form) {
    auto sent = headers();
    sent.push_back({"content-length", std::to_string(form.size())});
    sent.push_back({"origin", origin});
    return ask(request("POST", path, std::move(sent)), form);
  }
  // With the key of the page's form.
  Reply submit(const std::string& path, const std::string& form) {
    const std::string page = get("/console/password").body;
    const auto at = page.find(R"(name="key" value=")");
    return post(path, form + (at == std::string::npos ? "" : "&key=" + page.substr(at + 18, 32)));
  }
  Reply sign_in(const std::string& user, const std::string& password, const std::string& code = "") {
    return post("/console/sign-in", "tenant=default&user=" + user + "&password=" + password + "&code=" + code);
  }

  std::string cookie, location, origin = "https://admin.example.com";
  bool encrypted = true;
  std::vector<gateway::http::Header> answered;

 private:
  std::vector<gateway::http::Header> headers() const {
    std::vector<gateway::http::Header> out = {{"host", "admin.example.com"}};
    if (!cookie.empty()) out.push_back({"cookie", "other=1; " + cookie});
    return out;
  }
  Reply ask(gateway::http::RequestHead head, const std::string& body) {
    head.encrypted = encrypted;
    FakeExchange exchange(std::move(head), body.empty() ? std::vector<std::string>{} : std::vector{body});
    world_.run(console_.handle(exchange));
    answered = exchange.headers();
    location = exchange.header("location").value_or("");
    if (const auto set = exchange.header("set-cookie")) {
      CHECK(set->find("; Path=/console; Secure; HttpOnly; SameSite=Strict") != std::string::npos);
      cookie = set->find("Max-Age=0") == std::string::npos ? set->substr(0, set->find(';')) : "";
    }
    return {exchange.status(), exchange.body()};
  }

  gateway::http::Handler& console_;
  sim::SimWorld& world_;
};

struct ConsoleWorld : ApiWorld {
  ConsoleWorld() {
    bob = user("Bob", kMaySee);
    REQUIRE(call(root, "Action=CreateLoginProfile&UserName=Bob&Password=Correct-horse").status == 200);
  }
  // For Bob. Returns its seed.
  std::string enable_device(const std::string& name) {
    const Reply made = call(root, "Action=CreateVirtualMFADevice&VirtualMFADeviceName=" + name);
    // The seed as text is what apps are given; the server's own is in the account.
    const auto& device = *here.directory.tenant("default")->data().devices.find(name);
    const std::string seed = *here.directory.secrets().open(device.seed(), device.id());
    REQUIRE(call(root, "Action=EnableMFADevice&UserName=Bob&SerialNumber=" + made.text("SerialNumber") +
                           "&AuthenticationCode1=" + code(seed, 1) + "&AuthenticationCode2=" + code(seed)).status == 200);
    return seed;
  }
  std::string code(const std::string& seed, std::uint64_t back = 0) {
    return api::totp_code(seed, api::totp_step(world.clock().wall()) - back);
  }

  Keys bob;
  const api::Backend backend{here.directory, here.accounts, sessions, providers, world.clock(), world.rng()};
  gateway::console::Console console{backend, metadata, &trail};
  Browser browser{console, world};
};

TEST_CASE("a user signs in, sees what he may, and signs out") {
  ConsoleWorld world;
  for (const char* name : {"photos", "secret"}) {
    metadata::Command create;
    create.mutable_create_bucket()->set_name(name);
    create.mutable_create_bucket()->set_owner("default");
    world.metadata.apply(create);
  }
  Browser& browser = world.browser;
  CHECK(browser.get("/console").body.find("type=\"password\"") != std::string::npos);
  CHECK(browser.sign_in("Bob", "Correct-horse").status == 303);
  CHECK(browser.location == "/console");
  const std::string page = browser.get("/console").body;
  CHECK(page.find("arn:aws:iam::default:user/Bob") != std::string::npos);
  CHECK(page.find(world.bob.access_key) != std::string::npos);
  CHECK(page.find(R"(class="name">photos</td><td data-label="Objects" class="number">0<)") != std::string::npos);
  CHECK(page.find(R"(class="name">secret</td><td data-label="Objects" class="number">–<)") != std::string::npos);
  CHECK(browser.submit("/console/sign-out", "").status == 303);
  CHECK(browser.cookie.empty());
  CHECK(browser.get("/console").body.find("type=\"password\"") != std::string::npos);
}

TEST_CASE("a cookie shows nothing of another tenant, nor what the policy of a bucket denies, and signs no request") {
  ConsoleWorld world;
  REQUIRE(world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), "acme")).has_value());
  for (const auto& [name, owner] : {std::pair("photos", "default"), std::pair("acme:theirs", "acme")}) {
    metadata::Command create;
    create.mutable_create_bucket()->set_name(name);
    create.mutable_create_bucket()->set_owner(owner);
    metadata::Document& policy = *create.mutable_create_bucket()->add_documents();
    policy.set_kind(metadata::DOCUMENT_POLICY);
    policy.set_content(R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:ListBucket","Resource":"*"}})");
    world.metadata.apply(create);
  }
  REQUIRE(world.run(world.here.accounts.create_user(Context(), world.IamWorld::root("acme"), iam::NewEntity("Bob"))).has_value());
  Browser& browser = world.browser;
  CHECK(browser.post("/console/sign-in", "tenant=acme&user=Bob&password=Correct-horse").status == 403);
  REQUIRE(browser.sign_in("Bob", "Correct-horse").status == 303);
  const std::string page = browser.get("/console?tenant=acme").body;
  CHECK(page.find("theirs") == std::string::npos);
  CHECK(page.find(R"(class="name">photos</td><td data-label="Objects" class="number">–<)") != std::string::npos);
  const std::string kept = browser.cookie.substr(browser.cookie.find('=') + 1);
  Keys keys = world.bob;
  keys.access_key = kept.substr(0, kept.find('.'));
  keys.token = kept.substr(kept.find('.') + 1);
  CHECK(world.call(keys, "Action=GetCallerIdentity").status == 403);
  char& changed = browser.cookie[browser.cookie.size() - 20];
  changed = changed == 'A' ? 'B' : 'A';
  CHECK(browser.get("/console").body.find("Sign out") == std::string::npos);
}

TEST_CASE("who may see nothing is told so, and names are text") {
  ConsoleWorld world;
  REQUIRE(world.call(world.root, "Action=DeleteUserPolicy&UserName=Bob&PolicyName=p").status == 200);
  REQUIRE(world.browser.sign_in("Bob", "Correct-horse").status == 303);
  const std::string page = world.browser.get("/console").body;
  CHECK(page.find("You may not list the buckets") != std::string::npos);
  CHECK(page.find(world.bob.access_key) == std::string::npos);
  CHECK(world.browser.post("/console/sign-in", "tenant=%22%3E%3Cscript%3E&user=x&password=y").body.find("<script>") ==
        std::string::npos);
}

TEST_CASE("whoever gets in wrongly learns nothing, and soon has to wait") {
  ConsoleWorld world;
  world.user("Tom");  // has no password
  std::vector<std::string> pages;
  for (const char* name : {"Bob", "Tom", "Eve"}) {
    std::string page = world.browser.sign_in(name, "guess").body;
    const auto at = page.find(std::string("value=\"") + name);
    REQUIRE(at != std::string::npos);
    pages.push_back(page.replace(at + 7, 3, "..."));
  }
  CHECK(pages[0] == pages[1]);
  CHECK(pages[0] == pages[2]);
  CHECK(world.trail.kept.back().error == "AccessDenied");
  CHECK(world.trail.kept.back().detail.empty());  // no such user: it could be a password
  for (int i = 0; i < 4; ++i) world.browser.sign_in("Bob", "guess");
  CHECK(world.browser.sign_in("Bob", "Correct-horse").status == 403);
  CHECK(world.trail.kept.back().error == "SlowDown");
  world.wait(5min);
  CHECK(world.browser.sign_in("Bob", "Correct-horse").status == 303);
}

TEST_CASE("a second factor is asked for where a user has one") {
  ConsoleWorld world;
  const std::string seed = world.enable_device("phone");
  world.wait(30s);
  CHECK(world.browser.sign_in("Bob", "Correct-horse").status == 403);
  CHECK(world.browser.sign_in("Bob", "Correct-horse", "000000").status == 403);
  const std::string now = world.code(seed);
  CHECK(world.browser.sign_in("Bob", "Correct-horse", now).status == 303);
  CHECK(world.browser.get("/console").body.find("<b>shown</b>") != std::string::npos);
  CHECK(world.browser.sign_in("Bob", "Correct-horse", now).status == 403);  // once
}

TEST_CASE("a wrong code counts against all devices of a user, and a right one against none") {
  ConsoleWorld world;
  const std::string phone = world.enable_device("phone"), tablet = world.enable_device("tablet");
  const auto enter = [&](const std::string& code) { return world.browser.sign_in("Bob", "Correct-horse", code).status; };
  for (int i = 0; i < 5; ++i) {
    world.wait(30s);
    CHECK(enter(world.code(tablet)) == 303);
  }
  CHECK(enter(world.code(phone)) == 303);
  world.wait(30s);
  for (int i = 0; i < 5; ++i) CHECK(enter("00000") == 403);
  CHECK(enter(world.code(phone)) == 403);
  CHECK(enter(world.code(tablet)) == 403);
  world.wait(300s);
  CHECK(enter(world.code(tablet)) == 303);
}

TEST_CASE("a password that was given has to be changed first, and a new one ends older sessions") {
  ConsoleWorld world;
  REQUIRE(world.call(world.root, "Action=UpdateLoginProfile&UserName=Bob&PasswordResetRequired=true").status == 200);
  Browser other(world.console, world.world);
  REQUIRE(other.sign_in("Bob", "Correct-horse").status == 303);
  Browser& browser = world.browser;
  REQUIRE(browser.sign_in("Bob", "Correct-horse").status == 303);
  browser.get("/console");
  CHECK(browser.location == "/console/password");
  const auto change = [&](const std::string& old_one, const std::string& new_one, const std::string& again) {
    return browser.submit("/console/password", "old=" + old_one + "&new=" + new_one + "&again=" + again);
  };
  CHECK(change("wrong", "Battery-staple", "Battery-staple").status == 403);
  CHECK(change("Correct-horse", "Battery-staple", "other").status == 403);
  CHECK(change("Correct-horse", "Correct-horse", "Correct-horse").status == 403);
  CHECK(change("Correct-horse", "weak", "weak").body.find("The password must") != std::string::npos);
  CHECK(change("Correct-horse", "", "").status == 403);
  CHECK(change("Correct-horse", "Battery-staple", "Battery-staple").status == 303);
  CHECK(browser.get("/console").body.find("Your access keys") != std::string::npos);
  CHECK(other.get("/console").body.find("type=\"password\"") != std::string::npos);
}

TEST_CASE("a session ends with its time, and with its user") {
  ConsoleWorld world;
  const auto is_in = [&] { return world.browser.get("/console").body.find("Sign out") != std::string::npos; };
  REQUIRE(world.browser.sign_in("Bob", "Correct-horse").status == 303);
  CHECK(is_in());
  REQUIRE(world.run(world.here.accounts.enable_user(Context(), world.IamWorld::root(), "Bob", false)).has_value());
  CHECK_FALSE(is_in());
  REQUIRE(world.run(world.here.accounts.enable_user(Context(), world.IamWorld::root(), "Bob", true)).has_value());
  CHECK(is_in());
  world.wait(12h);
  REQUIRE(world.run(world.here.directory.catch_up(Context())).has_value());
  CHECK_FALSE(is_in());
  // A session of STS is for signing requests.
  const Keys session = world.call(world.bob, "Action=GetSessionToken").keys();
  world.browser.cookie = "gabion_console=" + session.access_key + "." + session.token;
  CHECK_FALSE(is_in());
}

TEST_CASE("a stolen cookie ends when its user signs out, and stays so when he comes back") {
  ConsoleWorld world;
  const auto is_in = [](Browser& browser) { return browser.get("/console").body.find("Sign out") != std::string::npos; };
  REQUIRE(world.browser.sign_in("Bob", "Correct-horse").status == 303);
  Browser thief = world.browser;
  CHECK(is_in(thief));
  CHECK(world.browser.submit("/console/sign-out", "").status == 303);
  CHECK_FALSE(is_in(thief));
  REQUIRE(world.browser.sign_in("Bob", "Correct-horse").status == 303);
  CHECK(is_in(world.browser));
  CHECK_FALSE(is_in(thief));
}

TEST_CASE("other sites can neither send forms nor frame pages, and nobody signs in over plain http") {
  ConsoleWorld world;
  Browser& browser = world.browser;
  browser.origin = "https://evil.example.com";
  CHECK(browser.sign_in("Bob", "Correct-horse").status == 403);
  CHECK(browser.cookie.empty());
  browser.origin = "https://admin.example.com";
  REQUIRE(browser.sign_in("Bob", "Correct-horse").status == 303);
  CHECK(browser.post("/console/sign-out", "key=0123456789abcdef0123456789abcdef").status == 403);
  CHECK(browser.post("/console/password", "old=Correct-horse&new=Battery-staple&again=Battery-staple").status == 403);
  const auto says = [&](std::string_view name, std::string_view value) {
    return std::any_of(browser.answered.begin(), browser.answered.end(), [&](const auto& header) {
      return header.name == name && header.value.find(value) != std::string::npos;
    });
  };
  CHECK(says("Content-Security-Policy", "default-src 'none'"));
  CHECK(says("Content-Security-Policy", "frame-ancestors 'none'"));
  CHECK(says("Cache-Control", "no-store"));
  browser.encrypted = false;
  CHECK(browser.get("/console").status == 403);
  CHECK(browser.sign_in("Bob", "Correct-horse").status == 403);
}

}  // namespace
}  // namespace gabion::test
