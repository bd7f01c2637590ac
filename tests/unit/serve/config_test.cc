#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include <fstream>
#include <iterator>

#include "server/config/config.h"
#include "server/config/machine.h"
#include "server/config/variables.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::serve {
namespace {

using Catch::Matchers::ContainsSubstring;
using Environment = std::map<std::string, std::string>;

std::function<const char*(const char*)> environment(const Environment& values) {
  return [&values](const char* name) -> const char* {
    const auto it = values.find(name);
    return it == values.end() ? nullptr : it->second.c_str();
  };
}

class ConfigFile {
 public:
  explicit ConfigFile(const std::string& text) { std::ofstream(path()) << text; }
  std::string path() const { return dir_.path() + "/node.toml"; }

 private:
  const test::TempDir dir_;
};

TEST_CASE("a flag wins over the environment, that over the file, that over the default") {
  const ConfigFile file("listen = \"1.1.1.1:1\"\nregion = \"file\"\nthreads = 3\n[log]\nlevel = \"warn\"\n");
  const Environment env{{"GABION_REGION", "environment"}, {"GABION_LISTEN", "2.2.2.2:2"}};
  const auto loaded = load(file.path(), {{"listen", "3.3.3.3:3"}}, environment(env));
  REQUIRE(loaded.has_value());
  CHECK(loaded->config.listen == "3.3.3.3:3");
  CHECK(loaded->config.region == "environment");
  CHECK(loaded->config.threads == 3);
  CHECK(loaded->config.log_level == "warn");
  CHECK(loaded->config.admin_listen == "127.0.0.1:9001");
  CHECK(loaded->config.object_ownership == "ObjectWriter");
  CHECK(loaded->origins.at("listen") == "--listen");
  CHECK(loaded->origins.at("region") == "GABION_REGION");
  CHECK_THAT(loaded->origins.at("threads"), ContainsSubstring(":3:"));
  CHECK(loaded->origins.at("admin.listen") == "default");
}

TEST_CASE("with little memory the default caches shrink, and sizes that are set stay") {
  const Environment env{{"GABION_RAFT_ENTRIES", "128MiB"}};
  const auto with_total = [&](const char* total) { return load("", {{"memory.total", total}}, environment(env)); };
  const auto small = with_total("470MiB");  // what the kernel leaves of 512
  REQUIRE(small.has_value());
  CHECK(small->config.metadata_cache_bytes == 16U << 20);
  CHECK(small->config.orphans_memory_bytes == 16U << 20);
  CHECK(small->config.disk_preview_cache_bytes == 32U << 20);
  CHECK(small->config.raft_entry_bytes == 128U << 20);
  CHECK(scale_to_memory(small->config, 2) == 1);
  CHECK(with_total("1900MiB")->config.metadata_cache_bytes == Config().metadata_cache_bytes);
  CHECK(total_memory(with_total("1000000GiB")->config) == total_memory(Config()));
  CHECK_THAT(with_total("512").error().message, ContainsSubstring("at least 256MiB"));
}

TEST_CASE("sizes, times and lists are read with their units, and drives expand") {
  const Environment env{{"GABION_MEMORY", "2GiB"}, {"GABION_GC_GRACE", "2h"}, {"GABION_DOMAINS", "a.example, b.example"},
                        {"GABION_DRIVES", "/d{1...3}"}};
  const auto loaded = load("", {}, environment(env));
  REQUIRE(loaded.has_value());
  CHECK(loaded->config.memory_bytes == 2ull << 30);
  CHECK(loaded->config.gc_grace_seconds == 7200);
  CHECK(loaded->config.domains == std::vector<std::string>{"a.example", "b.example"});
  CHECK(loaded->config.drives == std::vector<std::string>{"/d1", "/d2", "/d3"});
}

TEST_CASE("values are read as people type them, in a file as editors save it") {
  const ConfigFile file("\ufeffdrives = [\"/mnt/a,b\", 'c\\,d']\r\n[usage]\r\ndurable = true\r\n[disk]\r\nwebdav = false\r\n"
                        "history_days = \"2w\"\r\n[limits]\r\nconnections = 1e3\r\n");
  const Environment env{{"GABION_LOG_LEVEL", "WARNING\r"}, {"GABION_AUDIT_KEEP", "1h30m"}, {"GABION_REPAIR_RATE", "1.5MB/s"},
                        {"GABION_REPLACE", "/mnt/a,b,/mnt/c"}, {"GABION_SWIFT", "No"}, {"GABION_CLUSTER_ROLES", "Gateway"}};
  const Flags flags{{"domains", "a.example"}, {"domains", "b.example"}, {"events.webhooks", "a=http://a.example/?x=1,2"}};
  const Loaded loaded = load(file.path(), flags, environment(env)).value();
  const Config& config = loaded.config;
  using Texts = std::vector<std::string>;
  CHECK(config.drives == Texts{"/mnt/a,b", "c\\,d"});
  CHECK(config.replace == Texts{"/mnt/a,b", "/mnt/c"});
  CHECK(config.domains == Texts{"a.example", "b.example"});
  CHECK(config.events_webhooks == Texts{"a=http://a.example/?x=1,2"});
  CHECK(Texts{config.usage_durable, config.disk_webdav, config.swift_api, config.log_level, config.cluster_roles.at(0)} ==
        Texts{"yes", "off", "off", "warn", "gateway"});
  CHECK(config.disk_history_days == 14);
  CHECK(config.connections == 1000);
  CHECK(config.audit_keep_seconds == 5400);
  CHECK(config.repair_bytes_per_second == 1'500'000);
  const ConfigFile shown(show(loaded));
  const Environment none;
  CHECK(load(shown.path(), {}, environment(none)).value().config.drives == config.drives);
}

TEST_CASE("unknown variables are named with the nearest known one") {
  const char* const variables[] = {"GABION_LISTEN=x", "GABION_LISTNE=x", "GABION_ZZZ=", "X=x", "GABION_PORT=tcp://a:1", nullptr};
  const auto unknown = unknown_variables(variables);
  REQUIRE(unknown.size() == 2);
  CHECK(unknown[0].warning() == "the unknown variable GABION_LISTNE is ignored; did you mean GABION_LISTEN?");
  CHECK(unknown[1].warning() == "the unknown variable GABION_ZZZ is ignored");
}

TEST_CASE("clients' keys come without TLS where there is none, or as the configuration says") {
  const auto takes = [](const std::string& text) {
    const ConfigFile file(text);
    const Environment none;
    return load(file.path(), {}, environment(none)).value().config.takes_customer_keys_over_http();
  };
  const std::string tls = "[tls]\ncertificate = \"a.pem\"\nkey = \"a.key\"\n";
  CHECK(takes(""));
  CHECK_FALSE(takes(tls));
  CHECK_FALSE(takes("customer_keys_over_http = \"no\"\n"));
  CHECK(takes("customer_keys_over_http = \"yes\"\n" + tls));
}

TEST_CASE("what is wrong is refused with where it is and what to write instead") {
  const Environment none;
  const auto problem = [&](const std::string& text) {
    const ConfigFile file(text);
    const auto loaded = load(file.path(), {}, environment(none));
    return loaded ? std::string("accepted") : loaded.error().message;
  };
  CHECK_THAT(problem("lisen = \"x\"\n"), ContainsSubstring(":1:") && ContainsSubstring("'lisen'; did you mean 'listen'"));
  CHECK_THAT(problem("\n[tls]\nkey = 1.5\n"), ContainsSubstring(":3:") && ContainsSubstring("must be a string"));
  CHECK_THAT(problem("threads = \"many\"\n"), ContainsSubstring("'many' is not a number"));
  CHECK_THAT(problem("threads = 99999\n"), ContainsSubstring("not between 0 and 1024"));
  CHECK_THAT(problem("[memory]\nbudget = \"lots\"\n"), ContainsSubstring("64MiB"));
  CHECK_THAT(problem("[limits]\nidle_timeout = \"soon\"\n"), ContainsSubstring("30s"));
  CHECK_THAT(problem("[tls]\ncertificate = \"a.pem\"\n"), ContainsSubstring("together"));
  CHECK_THAT(problem("[tls]\ncertificate = [\"a.pem\", \"b.pem\"]\nkey = \"a.key\"\n"), ContainsSubstring("the same number"));
  CHECK_THAT(problem("[tls]\nhsts = \"1d\"\n"), ContainsSubstring("needs a certificate"));
  CHECK_THAT(problem("[acme]\ndirectory = \"https://a.example/dir\"\n"), ContainsSubstring("terms of service"));
  const std::string agreed = "[acme]\ndirectory = \"https://a.example/dir\"\nterms_agreed = \"yes\"\n";
  CHECK_THAT(problem(agreed), ContainsSubstring("acme.names"));
  CHECK_THAT(problem(agreed + "names = [\"*.a.example\"]\n"), ContainsSubstring("is not a host name"));
  CHECK_THAT(problem(agreed + "names = [\"s3.a.example\"]\n"), ContainsSubstring("tls.redirect_listen"));
  CHECK(problem(agreed + "names = [\"s3.a.example\"]\n[tls]\nredirect_listen = \":80\"\n") == "accepted");
  CHECK_THAT(problem("[log]\nlevel = \"loud\"\n"), ContainsSubstring("debug, info, warn or error"));
  CHECK_THAT(problem("customer_keys_over_http = \"maybe\"\n"), ContainsSubstring("auto, yes or no"));
  CHECK_THAT(problem("[s3]\nobject_ownership = \"Mine\"\n"), ContainsSubstring("BucketOwnerPreferred or ObjectWriter"));
  CHECK_THAT(problem("[audit]\non_failure = \"panic\"\n"), ContainsSubstring("continue or refuse"));
  CHECK_THAT(problem("[usage]\ndurable = \"maybe\"\n"), ContainsSubstring("yes or no"));
  CHECK_THAT(problem("[disk]\nwebdav = \"maybe\"\n"), ContainsSubstring("disk.webdav must be on or off"));
  CHECK_THAT(problem("[disk]\nurl = \"https://example.com/files\"\n"), ContainsSubstring("cannot have a path"));
  CHECK_THAT(problem("domains = [\"Example.com\"]\n[disk]\nurl = \"https://files.example.com\"\n"),
             ContainsSubstring("S3 buckets"));
  CHECK_THAT(problem("[audit]\nwebhook = \"siem.example\"\n"), ContainsSubstring("https://HOST:PORT"));
  CHECK_THAT(problem("[audit]\nsyslog = \"tls://siem.example\"\n"), ContainsSubstring("tls://HOST:PORT"));
  CHECK_THAT(problem("listen = \n"), ContainsSubstring(":1:"));
  CHECK_THAT(problem("drives = [\"/d{1..3}\"]\n"), ContainsSubstring("/mnt/drive{1...4}"));
  CHECK_THAT(load("/nonexistent/node.toml", {}, environment(none)).error().message, ContainsSubstring("node.toml"));
}

TEST_CASE("webhooks for events have a name each, and secrets are for those that there are") {
  const auto refusal = [](const std::string& webhooks, const std::string& files) {
    const Environment none;
    const auto loaded = load("", {{"events.webhooks", webhooks}, {"events.authorization_files", files}}, environment(none));
    return loaded ? std::string() : loaded.error().message;
  };
  CHECK(refusal("a=https://a.example/x,b=http://b.example", "b=/etc/b").empty());
  CHECK_THAT(refusal("https://a.example", ""), ContainsSubstring("does not begin with NAME="));
  CHECK_THAT(refusal("a=ftp://a.example", ""), ContainsSubstring("ftp"));
  CHECK_THAT(refusal("a=http://a.example,a=http://b.example", ""), ContainsSubstring("listed twice"));
  CHECK_THAT(refusal("a=http://a.example", "b=/etc/b"), ContainsSubstring("there is no webhook 'b'"));
}

TEST_CASE("conf/gabion.toml is the sample of this build, and every line of it is valid") {
  std::ifstream in(GABION_SOURCE_DIR "/conf/gabion.toml");
  const std::string stored((std::istreambuf_iterator<char>(in)), {});
  CHECK(stored == sample());
  std::string uncommented;
  for (std::size_t at = 0; at < stored.size();) {
    const std::size_t end = stored.find('\n', at);
    const std::string line = stored.substr(at, end - at);
    uncommented += (line.starts_with("#") && !line.starts_with("# ") ? line.substr(1) : line) + "\n";
    at = end + 1;
  }
  const ConfigFile file(uncommented);
  const Environment none;
  CHECK(load(file.path(), {}, environment(none)).has_value());
}

}  // namespace
}  // namespace gabion::serve
