// The admin API about accounts: what each request does and what is wrong with bad ones.
#include "server/admin/accounts/accounts_api.h"

#include "gateway/http/exchange.h"
#include "server/admin/accounts/usage_api.h"
#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"
#include "tests/support/fakes/memory_data.h"
#include "tests/unit/iam/iam_world.h"

namespace gabion::test {
namespace {

using boost::json::object;

class ApiWorld : public IamWorld {
 public:
  ApiWorld() { parts.add(api.routes()); }
  Result<object> ask(std::string method, const std::string& path, const std::string& body = "{}", iam::IdentityPtr by = nullptr) {
    serve::AdminRequest request;
    request.method = std::move(method);
    request.path = "/admin/v1/" + path;
    request.body = body;
    request.by = std::move(by);
    TRY(auto found, parts.find(Context(), request, serve::Callers::clients));
    std::unique_ptr<serve::ItemStream> items;
    found.call.items = &items;
    TRY(object response, run(found.route->run(std::move(found.call))));
    if (items) response["items"] = run(items->next()).value();
    return response;
  }
  Errc error(std::string method, const std::string& path, const std::string& body = "{}") {
    const auto answer = ask(std::move(method), path, body);
    REQUIRE(!answer.has_value());
    return answer.error().code;
  }
  serve::AccountsApi api{metadata, here.accounts, here.directory};
  serve::AdminParts parts;
};

std::string text(const object& from, std::string_view name) { return std::string(from.at(name).as_string()); }

}  // namespace

TEST_CASE("other nodes do not reach the accounts") {
  ApiWorld w;
  serve::AdminRequest request;
  request.method = "GET";
  request.path = "/admin/v1/tenants";
  CHECK(w.parts.find(Context(), request, serve::Callers::clients).has_value());
  CHECK_FALSE(w.parts.find(Context(), request, serve::Callers::nodes).has_value());
}

TEST_CASE("a tenant's life over the API") {
  ApiWorld w;
  const object key = w.ask("POST", "tenants", R"({"name":"acme"})").value();
  CHECK(text(key, "user") == "root");
  CHECK(w.who(text(key, "accessKey")) != nullptr);
  CHECK(text(w.ask("POST", "tenants/acme/suspend").value(), "state") == "suspended");
  CHECK(text(w.ask("POST", "tenants/acme/resume").value(), "state") == "active");
  CHECK(w.ask("GET", "tenants").value().at("items").as_array().size() == 2);
  CHECK(w.ask("POST", "tenants/acme/delete").has_value());
  CHECK(w.error("GET", "tenants/acme") == Errc::not_found);
}

TEST_CASE("a tenant has only a few reports made at once") {
  ApiWorld w;
  MemoryData data(w.metadata);
  gateway::usage::Books books(w.metadata, data);
  serve::UsageApi usage({w.metadata, w.here.directory, [&books] { return &books; }, {}, w.world.clock(), w.world.executor()});
  w.parts.add(usage);
  gateway::http::RequestHead head;
  head.peer = "192.0.2.7:50312";
  std::vector<std::unique_ptr<serve::ItemStream>> unread;
  const auto begins = [&](const std::string& tenant) {
    serve::AdminRequest request;
    request.method = "POST";
    request.path = "/admin/v1/tenants/" + tenant + "/usage";
    request.body = R"({"from":"2020-01-02T00:00:00Z","to":"2020-01-03T00:00:00Z"})";
    request.by = iam::root_of(tenant);
    request.head = &head;
    auto found = w.parts.find(Context(), request, serve::Callers::clients).value();
    found.call.items = &unread.emplace_back();
    return w.run(found.route->run(std::move(found.call))).has_value();
  };
  REQUIRE(w.ask("POST", "tenants", R"({"name":"acme"})").has_value());
  for (int i = 0; i < 8; ++i) CHECK(begins("acme"));
  CHECK_FALSE(begins("acme"));
  CHECK(begins("default"));
  unread.front().reset();
  CHECK(begins("acme"));
}

TEST_CASE("limits over the API") {
  ApiWorld w;
  REQUIRE(w.ask("POST", "tenants", R"({"name":"acme"})").has_value());
  REQUIRE(w.ask("POST", "tenants/acme/users", R"({"name":"Bob"})").has_value());
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"bytes":1000,"requestsPerSecond":5})").has_value());
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"user":"bob","objects":0})").has_value());
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"bucket":"photos","softBytes":7})").has_value());
  const object three = w.ask("GET", "tenants/acme/limits").value();
  CHECK(boost::json::serialize(three.at("items")) ==
        R"([{"of":"tenant","name":"acme","bytes":1000,"requestsPerSecond":5},{"of":"user","name":"Bob","objects":0},)"
        R"({"of":"bucket","name":"photos","softBytes":7}])");
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"bytes":null})").has_value());
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"user":"bob","objects":null})").has_value());
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"bucket":"photos","softBytes":null})").has_value());
  CHECK(boost::json::serialize(w.ask("GET", "tenants/acme/limits").value().at("items")) ==
        R"([{"of":"tenant","name":"acme","requestsPerSecond":5}])");
  for (const char* wrong : {"{}", R"({"bytes":-1})", R"({"bytes":"1"})", R"({"bites":1})",
                            R"({"user":"bob","bucket":"b","bytes":1})", R"({"bucket":"b","buckets":1})",
                            R"({"bytesInPerSecond":1})", R"({"bucket":"A/B","bytes":1})"}) {
    INFO(wrong);
    CHECK(w.error("POST", "tenants/acme/limits", wrong) == Errc::invalid);
  }
  CHECK(w.error("POST", "tenants/acme/limits", R"({"user":"eve","bytes":1})") == Errc::not_found);
}

TEST_CASE("a tenant's root sets the limits of its users and buckets, not its own, and nobody else's") {
  ApiWorld w;
  const object key = w.ask("POST", "tenants", R"({"name":"acme"})").value();
  REQUIRE(w.ask("POST", "tenants/acme/users", R"({"name":"bob"})").has_value());
  const iam::IdentityPtr root = w.who(text(key, "accessKey"));
  const std::string path = "/admin/v1/tenants/acme/limits";
  CHECK(serve::AccountsApi::is_open_to(*root, path));
  for (const char* closed : {"/admin/v1/tenants/default/limits", "/admin/v1/tenants/acme", "/admin/v1/tenants/acme/users",
                             "/admin/v1/tenants/acme/limits/x", "/admin/v1/nodes", ""}) {
    CHECK(!serve::AccountsApi::is_open_to(*root, closed));
  }
  const auto set = [&](const char* body) { return w.ask("POST", "tenants/acme/limits", body, root); };
  CHECK(set(R"({"user":"bob","bytes":1})").has_value());
  CHECK(set(R"({"bucket":"photos","bytes":1})").has_value());
  CHECK(set(R"({"bytes":1})").error().code == Errc::denied);
  const iam::NewKey bob = w.run(w.here.accounts.create_key(Context(), w.root("acme"), "bob", "", "")).value();
  CHECK(!serve::AccountsApi::is_open_to(*w.who(bob.id), path));
  CHECK(w.ask("POST", "tenants/acme/limits", R"({"user":"bob","bytes":9})", w.who(bob.id)).error().code == Errc::denied);
}

TEST_CASE("users, keys and policies over the API") {
  ApiWorld w;
  const object user = w.ask("POST", "tenants/default/users", R"({"name":"a+b@c.d"})").value();
  CHECK(text(user, "arn") == "arn:aws:iam::default:user/a+b@c.d");
  const object key = w.ask("POST", "tenants/default/keys", R"({"user":"a+b@c.d"})").value();
  const object given = w.ask("POST", "tenants/default/users/a%2Bb%40c.d/passwd").value();
  CHECK(w.run(w.here.accounts.is_password_of("default", "a+b@c.d", text(given, "password"))).value());
  CHECK(text(w.ask("POST", "tenants/default/users/a%2Bb%40c.d/disable").value(), "state") == "disabled");
  CHECK(w.who(text(key, "accessKey")) == nullptr);
  CHECK(w.ask("POST", "tenants/default/users/a%2Bb%40c.d/enable").has_value());

  CHECK(w.ask("POST", "tenants/default/policies/AmazonS3FullAccess/attach", R"({"user":"a+b@c.d"})").has_value());
  CHECK(w.ask("POST", "tenants/default/policies/AmazonS3FullAccess/detach", R"({"user":"a+b@c.d"})").has_value());

  const object listed = w.ask("GET", "tenants/default/keys").value();
  CHECK(boost::json::serialize(listed).find(text(key, "secretKey")) == std::string::npos);
  CHECK(w.ask("POST", "tenants/default/keys/" + text(key, "accessKey") + "/delete").has_value());
  CHECK(w.ask("GET", "tenants/default/keys").value().at("items").as_array().empty());
}

TEST_CASE("requests that are wrong are told what is") {
  ApiWorld w;
  CHECK(w.error("GET", "tenants/default/nothing") == Errc::not_found);
  CHECK(w.error("GET", "tenants//users") == Errc::not_found);
  CHECK(w.error("GET", "tenants/default/users/%2") == Errc::not_found);
  CHECK(w.error("DELETE", "tenants/default") == Errc::invalid);
  CHECK(w.error("POST", "tenants") == Errc::invalid);
  CHECK(w.error("POST", "tenants", R"({"name":7})") == Errc::invalid);
  CHECK(w.error("POST", "tenants/default/keys") == Errc::invalid);
  CHECK(w.error("POST", "tenants/default/keys", R"({"user":"bob","root":true})") == Errc::invalid);
  CHECK(w.error("POST", "tenants/default/policies/AmazonS3FullAccess/attach", R"({"user":"a","group":"b"})") == Errc::invalid);
  CHECK(w.error("POST", "tenants/default/policies/None/attach", R"({"user":"a"})") == Errc::not_found);
}

}  // namespace gabion::test
