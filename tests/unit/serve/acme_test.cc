// The ACME client against a server of a few lines that checks what it is asked; tests/integration/network/acme.py has a real one.
#include <boost/json.hpp>
#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <deque>

#include "common/encoding.h"
#include "common/pki/authority.h"
#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "server/tls/acme/renewal.h"
#include "server/tls/acme/signature.h"
#include "tests/support/sim/sim.h"
#include "tests/support/helpers/temp_dir.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace gabion::serve::acme {
namespace {

using Catch::Matchers::ContainsSubstring;

std::string decode(std::string_view text) { return base64url_decode(std::string(text)).value(); }

// Signs what it is asked for with the authority of a cluster, so that the host is "n7".
class Server final : public Transport {
 public:
  Server(Challenges& challenges, std::function<std::string(const std::string&)> issue)
      : challenges_(challenges), issue_(std::move(issue)) {}

  Result<Answer> ask(std::string_view method, const std::string& url, const std::string& body) override {
    if (down) return Error(Errc::unavailable, "nobody is there");
    Answer answer;
    answer.status = 200;
    answer.nonce = "nonce-" + std::to_string(++nonces_);
    if (method == "HEAD") return answer;
    if (method == "GET") {
      asked = url;
      answer.body = url.starts_with("/advice/") ? advice
                                                : R"({"newNonce":"/nonce","newAccount":"/account","newOrder":"/order",
                                                      "renewalInfo":"/advice"})";
      return answer;
    }
    const auto request = boost::json::parse(body).as_object();
    const auto head = boost::json::parse(decode(request.at("protected").as_string())).as_object();
    CHECK(head.at("url").as_string() == url);
    CHECK(head.contains("jwk") == (url == "/account"));
    CHECK(head.contains("kid") == (url != "/account"));
    if (stale_nonces > 0) {
      --stale_nonces;
      answer.status = 400;
      answer.body = R"({"type":"urn:ietf:params:acme:error:badNonce","detail":"stale"})";
      return answer;
    }
    CHECK(head.at("nonce").as_string() == "nonce-" + std::to_string(nonces_ - 1));
    if (url == failing) {
      answer.status = retry_after != Duration::zero() ? 429 : 500;
      answer.retry_after = retry_after;
      return answer;
    }
    answer_signed(url, decode(request.at("payload").as_string()), answer);
    return answer;
  }

  bool down = false;
  bool refuses = false;
  int stale_nonces = 0, orders = 0;
  std::string failing;  // a URL
  Duration retry_after{};
  std::string advice, asked, ordered;
  std::string chain;     // what it issued, or will issue whatever is asked for
  std::string answered;  // what it found at the host

 private:
  void answer_signed(const std::string& url, const std::string& payload, Answer& answer) {
    if (url == "/account") answer.location = "/account/1";
    if (url == "/order") {
      CHECK_THAT(payload, ContainsSubstring("\"n7\""));
      answer.location = "/order/1";
      ordered = payload;
      finalized_ = false;
      if (++orders > 1) chain.clear();
    }
    if (url == "/challenge") {
      answered = challenges_.find("tok").value_or("");
      authorized_ = refuses ? "invalid" : "valid";
    }
    if (url == "/finalize") {
      finalized_ = true;
      const std::string request = base64_encode(as_bytes(decode(boost::json::parse(payload).at("csr").as_string())));
      if (chain.empty()) {
        chain = issue_("-----BEGIN CERTIFICATE REQUEST-----\n" + request + "\n-----END CERTIFICATE REQUEST-----\n");
      }
    }
    if (url == "/certificate") {
      answer.body = chain;
      return;
    }
    boost::json::object out;
    out["status"] = url == "/authorization" ? authorized_ : finalized_ ? "valid" : authorized_ == "valid" ? "ready" : "pending";
    out["authorizations"] = boost::json::array{"/authorization"};
    out["finalize"] = "/finalize";
    out["certificate"] = "/certificate";
    out["challenges"] = boost::json::parse(
        R"([{"type":"dns-01"},{"type":"http-01","url":"/challenge","token":"tok","error":{"detail":"connection refused"}}])");
    answer.body = boost::json::serialize(out);
  }

  Challenges& challenges_;
  const std::function<std::string(const std::string&)> issue_;
  int nonces_ = 0;
  std::string authorized_ = "pending";
  bool finalized_ = false;
};

struct World {
  World() {
    wish.directory = "https://acme.example/dir";
    wish.hosts = {"n7"};
  }
  Result<std::string> obtain() {
    AcmeClient client(server, account, challenges, [](Duration) { return true; });
    return client.obtain(wish, key, AcmeClient::History());
  }
  // As a node does when it starts.
  std::unique_ptr<Renewal> open() { return Renewal::open(wish, state.path(), world.clock(), world.rng()).value(); }
  Result<void> renew(Renewal& renewal) {
    return renewal.renew(server, challenges, [](Duration) { return true; });
  }
  void wait(Duration duration) { world.run(world.clock().sleep(duration)); }
  std::string issue(const std::string& request) { return *authority.issue(request, NodeId{7}, world.clock(), world.rng()); }

  sim::SimWorld world{1};
  pki::Authority authority = pki::Authority::create(ClusterId{{1}}, world.clock(), world.rng());
  pki::AccountKey account = *pki::AccountKey::load(pki::make_key());
  std::string key = pki::make_key();
  Challenges challenges;
  Server server{challenges, [this](const std::string& request) { return issue(request); }};
  Wish wish;
  const test::TempDir state;
};

}  // namespace

TEST_CASE("a certificate is got by answering for the host, also when nonces are refused") {
  World w;
  w.server.stale_nonces = 10;
  const auto chain = w.obtain();
  REQUIRE(chain.has_value());
  CHECK(*chain == w.server.chain);
  CHECK(w.server.answered == key_authorization(w.account, "tok"));
  CHECK_FALSE(w.challenges.find("tok").has_value());
}

TEST_CASE("what the authority says is told, and a certificate for another key is refused") {
  World w;
  w.server.chain = w.issue(*pki::make_request(pki::make_key()));
  CHECK_THAT(w.obtain().error().message, ContainsSubstring("does not match the request"));
  World other;
  other.server.refuses = true;
  CHECK_THAT(other.obtain().error().message, ContainsSubstring("connection refused"));
  CHECK_FALSE(other.challenges.find("tok").has_value());
  World nonces;
  nonces.server.stale_nonces = 100;
  CHECK_THAT(nonces.obtain().error().message, ContainsSubstring("stale"));
}

TEST_CASE("a placeholder serves until there is a certificate, and failures make it wait longer and longer") {
  World w;
  const test::TempDir dir;
  const auto renewal = Renewal::open(w.wish, dir.path() + "/acme", w.world.clock(), w.world.rng());
  REQUIRE(renewal.has_value());
  Renewal& one = **renewal;
  CHECK(one.is_due());
  const auto file = [&] { return *read_file(**PosixDisk::open_root(dir.path() + "/acme"), "acme.example.certificate.pem", MiB); };
  const std::string placeholder = file();
  w.server.down = true;
  CHECK(one.renew(w.server, w.challenges, [](Duration) { return true; }).has_error());
  CHECK_FALSE(one.is_due());
  CHECK(file() == placeholder);
  CHECK(std::filesystem::status(one.file()).permissions() ==
        (std::filesystem::perms::owner_read | std::filesystem::perms::owner_write));
  // Another process takes up what is there.
  const auto again = Renewal::open(w.wish, dir.path() + "/acme", w.world.clock(), w.world.rng());
  REQUIRE(again.has_value());
  CHECK((*again)->is_due());
  CHECK(file() == placeholder);
  w.server.down = false;
  REQUIRE((*again)->renew(w.server, w.challenges, [](Duration) { return true; }));
  CHECK(file().ends_with(w.server.chain));
  CHECK(pki::belongs_to(file(), file()));
  CHECK_FALSE((*again)->is_due());
  w.world.clock().jump_wall(std::int64_t{240} * 24 * 3600 * 1'000'000);
  CHECK_FALSE((*again)->is_due());
  w.world.clock().jump_wall(std::int64_t{10} * 24 * 3600 * 1'000'000);
  CHECK((*again)->is_due());
  w.world.clock().jump_wall(std::int64_t{-250} * 24 * 3600 * 1'000'000);
  w.wish.hosts = {"n7", "n8"};  // another one, before the time is over
  CHECK((*Renewal::open(w.wish, dir.path() + "/acme", w.world.clock(), w.world.rng()))->is_due());
}

TEST_CASE("a pause outlasts a restart: all of one that the authority asks for, and a part of any other") {
  World w;
  w.server.failing = "/order";
  w.server.retry_after = std::chrono::hours(2);
  CHECK(w.renew(*w.open()).has_error());
  w.wait(std::chrono::minutes(119));
  CHECK_FALSE(w.open()->is_due());
  w.wait(std::chrono::minutes(2));
  CHECK(w.open()->is_due());
  w.server.retry_after = Duration::zero();
  for (int i = 0; i < 5; ++i) CHECK(w.renew(*w.open()).has_error());
  const auto running = w.open();
  CHECK_FALSE(running->is_due());
  CHECK(w.renew(*running).has_error());
  w.wait(std::chrono::minutes(16));
  CHECK_FALSE(running->is_due());
  CHECK(w.open()->is_due());
}

TEST_CASE("a certificate that was issued is fetched later, and not ordered again") {
  World w;
  w.server.failing = "/certificate";
  CHECK(w.renew(*w.open()).has_error());
  CHECK(w.renew(*w.open()).has_error());
  w.server.failing.clear();
  REQUIRE(w.renew(*w.open()).has_value());
  CHECK(w.server.orders == 1);
  CHECK_FALSE(w.open()->is_due());
  w.wish.directory = "https://acme.example/another";
  CHECK(w.open()->is_due());
}

TEST_CASE("a certificate is replaced when the authority advises it") {
  World w;
  REQUIRE(w.renew(*w.open()).has_value());
  const auto renewal = w.open();
  const auto advise = [&](WallMicros start) {
    w.server.advice =
        R"({"suggestedWindow":{"start":")" + iso_date(start) + R"(","end":")" + iso_date(start + 60'000'000) + "\"}}";
    REQUIRE(renewal->ask_for_advice(w.server).has_value());
  };
  const WallMicros begun = w.world.clock().wall();
  advise(begun + 86'400'000'000);
  const pki::Issuance issuance = pki::read_issuance(w.server.chain).value();
  const std::string id = base64url_encode(as_bytes(issuance.authority_key)) + "." + base64url_encode(as_bytes(issuance.serial));
  CHECK(w.server.asked == "/advice/" + id);
  w.wait(std::chrono::hours(1));
  advise(begun);
  CHECK_FALSE(renewal->is_due());  // it has not asked again yet
  w.wait(std::chrono::hours(6));
  advise(begun);
  CHECK(renewal->is_due());
  REQUIRE(w.renew(*renewal).has_value());
  CHECK_THAT(w.server.ordered, ContainsSubstring(R"("replaces":")" + id));
  CHECK_FALSE(renewal->is_due());
}

TEST_CASE("an ACME server that answers anything does no harm") {
  SeededRng rng(3);
  for (int i = 0; i < 500; ++i) {
    std::string input(rng.below(200), '\0');
    rng.fill(std::as_writable_bytes(std::span(input)));
    LLVMFuzzerTestOneInput(reinterpret_cast<const std::uint8_t*>(input.data()), input.size());
  }
}

}  // namespace gabion::serve::acme
