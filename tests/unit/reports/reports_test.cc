// Reports that buckets have written about themselves, from the request that asks for them to the objects that come of it.
#include <isa-l/igzip_lib.h>

#include <boost/json.hpp>
#include <catch2/catch_test_macros.hpp>

#include "common/gzip.h"
#include "common/log.h"
#include "gateway/reports/inventories.h"
#include "gateway/reports/log_carrier.h"
#include "gateway/reports/log_keeper.h"
#include "tests/support/sim/s3_world.h"

namespace gabion::test {
namespace {

using namespace gateway;  // NOLINT: the subject of every line here
using std::chrono::seconds;

constexpr WallMicros kPeriod = 300'000'000;

std::string unzip(const std::string& file) {
  std::string out(64 * MiB, '\0');
  auto state = std::make_unique<inflate_state>();
  isal_inflate_init(state.get());
  state->crc_flag = ISAL_GZIP;
  state->next_in = reinterpret_cast<std::uint8_t*>(const_cast<char*>(file.data()));
  state->avail_in = static_cast<std::uint32_t>(file.size());
  state->next_out = reinterpret_cast<std::uint8_t*>(out.data());
  state->avail_out = static_cast<std::uint32_t>(out.size());
  REQUIRE(isal_inflate(state.get()) == ISAL_DECOMP_OK);
  REQUIRE(state->block_state == ISAL_BLOCK_FINISH);
  out.resize(state->total_out);
  return out;
}

// A cluster of one gateway, whose background work is done when a test says so.
struct ReportsWorld {
  ReportsWorld() {
    log::set_level(log::Level::off);
    s3.front = &handler;
    s3.put("/target");
    s3.put("/box");
  }

  void allow(const std::string& service, const std::string& condition = "") {
    s3.put("/target?policy", R"({"Statement":{"Effect":"Allow","Principal":{"Service":")" + service +
                                 R"("},"Action":"s3:PutObject","Resource":"arn:aws:s3:::target/*")" + condition + "}}");
  }
  Answer log_to(const std::string& target, const std::string& rest = "<TargetPrefix>log/</TargetPrefix>") {
    return s3.put("/box?logging", "<BucketLoggingStatus xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><LoggingEnabled>"
                                  "<TargetBucket>" + target + "</TargetBucket>" + rest +
                                      "</LoggingEnabled></BucketLoggingStatus>");
  }
  Result<void> run(task<Result<void>> work) { return sim::SimWorld(1).run(std::move(work)); }
  // What the gateway and the cluster do for access logs by the end of a period and a little later.
  void pass_period() {
    CHECK(run(keeper.write({})));
    s3.clock.advance(seconds(320));
    CHECK(run(carrier.carry({})));
  }
  std::vector<std::string> pages() { return *sim::SimWorld(1).run(books.list({}, "log/", "log0")); }
  std::vector<std::string> keys(const std::string& prefix) {
    return s3.get("/target?list-type=2&prefix=" + prefix).elements("Key");
  }
  std::string read(const std::string& key) { return s3.get("/target/" + key).body; }
  std::vector<std::string> lines(const std::string& key) {
    std::vector<std::string> out;
    const std::string text = read(key);
    for (const std::string_view line : split(text, '\n')) out.emplace_back(line);
    CHECK(out.back().empty());
    out.pop_back();
    return out;
  }

  S3World s3;
  objects::AccessLog log{kPeriod};
  objects::Layer layer{{}, s3.metadata, s3.data, s3.credentials, s3.clock, s3.rng,
                       {nullptr, &s3.meter, nullptr, &S3World::check_code, &log}};
  s3::S3Handler handler{{}, layer, s3.metrics, {}};
  usage::Books books{s3.metadata, s3.data, "$reports"};
  int refuse_deliveries = 0;
  const s3::ErrorCode* refusal = &s3::kServiceUnavailable;
  int delivered = 0;
  reports::Deliver deliver = [this](Context ctx, objects::Delivery delivery) -> task<s3::S3Result<>> {
    if (refuse_deliveries != 0 && --refuse_deliveries == 0) co_return s3::S3Error(*refusal);
    ++delivered;
    co_return co_await objects::deliver(layer, ctx, std::move(delivery));
  };
  reports::LogKeeper keeper{log, books, s3.metadata, s3.clock, "n1"};
  reports::LogCarrier carrier{books, s3.metadata, s3.clock, deliver, {1, "us-east-1", kPeriod}};
};

std::string inventory(const std::string& id, const std::string& versions, const std::string& fields = "",
                      const std::string& format = "CSV") {
  return "<InventoryConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Destination><S3BucketDestination>"
         "<Bucket>arn:aws:s3:::target</Bucket><Format>" + format + "</Format><Prefix>lists</Prefix></S3BucketDestination>"
         "</Destination><IsEnabled>true</IsEnabled><Id>" + id + "</Id><IncludedObjectVersions>" + versions +
         "</IncludedObjectVersions>" + fields + "<Schedule><Frequency>Daily</Frequency></Schedule></InventoryConfiguration>";
}

}  // namespace

TEST_CASE("a bucket is logged to one of its tenant, whose policy may come later") {
  ReportsWorld world;
  CHECK(world.log_to("target").status == 200);
  world.allow("logging.s3.amazonaws.com", R"(,"Condition":{"StringEquals":{"aws:SourceAccount":"acme"},)"
                                          R"("ArnLike":{"aws:SourceArn":"arn:aws:s3:::box"}})");
  CHECK(world.log_to("nowhere").code() == "InvalidTargetBucketForLogging");
  CHECK(world.log_to("target", "").code() == "MalformedXML");
  CHECK(world.log_to("target", "<TargetPrefix>" + std::string(801, 'a') + "</TargetPrefix>").code() == "InvalidArgument");
  const std::string wanted = "<TargetPrefix>p</TargetPrefix><TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>"
                             "DeliveryTime</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>";
  CHECK(world.log_to("target", wanted).status == 200);
  CHECK(world.s3.get("/box?logging").body.find("<TargetBucket>target</TargetBucket>" + wanted) != std::string::npos);
  CHECK(world.s3.put("/box?logging", "<BucketLoggingStatus/>").status == 200);
  CHECK(world.s3.get("/box?logging").body.find("LoggingEnabled") == std::string::npos);
}

TEST_CASE("the access log of the time before a suspension is delivered") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  REQUIRE(world.s3.put("/box/a", "12345").status == 200);
  auto traits = world.s3.credentials.traits("acme");
  traits.suspended = true;
  world.s3.credentials.traits_of["acme"] = traits;
  CHECK(world.s3.get("/box/a").code() == "AccessDenied");
  world.pass_period();
  world.s3.credentials.traits_of["acme"].suspended = false;
  CHECK(world.keys("log/").size() == 1);
}

TEST_CASE("each request has its line in the access log, which comes once a period") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  world.log.take();
  world.s3.put("/box/a%20b", "12345", {{"user-agent", "a \"b\"\t"}});
  world.s3.get("/box/a%20b?versionId=null", {{"referer", "http://x/"}});
  world.s3.get("/box/none");
  world.s3.send_unsigned("GET", "/acme:box/a%20b");
  world.s3.put("/other");
  world.s3.put("/other/copy", "", {{"x-amz-copy-source", "box/a%20b"}});
  world.pass_period();
  const auto logs = world.keys("log/");
  REQUIRE(logs.size() == 1);
  CHECK(logs[0].starts_with("log/2013-05-24-00-05-00-"));
  CHECK(logs[0].size() == std::string("log/2013-05-24-00-05-00-").size() + 16);
  const std::string first = "acme box [24/May/2013:00:00:00 +0000] 192.0.2.7 ";
  const std::string last = "4442587FB7D0A2F9 SigV4 - AuthHeader s3.example.com - - - -";
  const std::string id = "4442587FB7D0A2F9 ";
  const std::string put = "REST.PUT.OBJECT a%20b \"PUT /box/a%20b HTTP/1.1\" 200 - - 5 0 0 \"-\" \"a %22b%22\" - ";
  const std::string got =
      "REST.GET.OBJECT a%20b \"GET /box/a%20b?versionId=null HTTP/1.1\" 200 - 5 5 0 0 \"http://x/\" \"-\" null ";
  CHECK(world.lines(logs[0]) ==
        std::vector<std::string>{
            first + "acme " + id + put + last,
            first + "acme " + id + got + last,
            first + "acme " + id + "REST.GET.OBJECT none \"GET /box/none HTTP/1.1\" 404 NoSuchKey " +
                std::to_string(world.s3.get("/box/none").body.size()) + " - 0 0 \"-\" \"-\" - " + last,
            first + "- " + id + "REST.GET.OBJECT a%20b \"GET /acme:box/a%20b HTTP/1.1\" 403 AccessDenied " +
                std::to_string(world.s3.send_unsigned("GET", "/acme:box/a%20b").body.size()) +
                " - 0 0 \"-\" \"-\" - 4442587FB7D0A2F9 - - - s3.example.com - - - -",
            first + "acme " + id + "REST.COPY.OBJECT_GET a%20b \"PUT /other/copy HTTP/1.1\" 200 - - 5 - - \"-\" \"-\" - " + last,
        });
  // What was asked meanwhile comes with the next one, without what others could use; and with nothing asked there is none.
  FakeExchange presigned(presign(world.s3.head("GET", "/box/a%20b")));
  CHECK(world.s3.run(presigned).status == 200);
  world.pass_period();
  const auto more = world.keys("log/");
  REQUIRE(more.size() == 2);
  const std::string line = world.lines(more[1]).back();
  CHECK(line.find("X-Amz-Signature= HTTP/1.1") != std::string::npos);
  CHECK(line.ends_with(" SigV4 - QueryString s3.example.com - - - -"));
  world.pass_period();
  CHECK(world.keys("log/").size() == 2);
}

TEST_CASE("a client's key in a URL is in no log") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  world.s3.get("/box/a?x-amz-server-side-encryption-customer-key=SECRET");
  const auto logged = world.log.take();
  REQUIRE(logged.size() == 1);
  CHECK(logged[0].lines.find("-customer-key= HTTP/1.1") != std::string::npos);
}

TEST_CASE("a flood loses lines of its own tenant alone") {
  objects::AccessLog log(kPeriod);
  metadata::Bucket flooded, quiet;
  flooded.set_id(1);
  flooded.set_owner("flood");
  quiet.set_id(2);
  quiet.set_owner("quiet");
  const std::string line(MiB, 'x');
  while (log.lost().value() == 0) log.add(flooded, kNow, line);
  log.add(quiet, kNow, line);
  CHECK(log.take().size() == 2);
}

TEST_CASE("logs have the names that were asked for") {
  reports::LogPage page;
  page.set_bucket("acme:box");
  page.set_owner("acme");
  page.mutable_to()->set_prefix("p/");
  const auto key = [&](s3::Logging::KeyFormat format) {
    page.mutable_to()->set_key_format(format);
    return reports::log_key({page, "us-east-1", kNow + 86'100'000'000, kNow + 86'400'000'000, "0123456789ABCDEF"});
  };
  CHECK(key(s3::Logging::SIMPLE) == "p/2013-05-25-00-00-00-0123456789ABCDEF");
  CHECK(key(s3::Logging::EVENT_TIME) == "p/acme/us-east-1/box/2013/05/24/2013-05-24-00-00-00-0123456789ABCDEF");
  CHECK(key(s3::Logging::DELIVERY_TIME) == "p/acme/us-east-1/box/2013/05/25/2013-05-25-00-00-00-0123456789ABCDEF");
  // A period that does not divide the day ends with it.
  constexpr WallMicros kHour = 3'600'000'000;
  CHECK(objects::beginning_of_period(kNow + 23 * kHour, 7 * kHour) == kNow + 21 * kHour);
  CHECK(objects::beginning_of_period(kNow + 25 * kHour, 7 * kHour) == kNow + 24 * kHour);
}

TEST_CASE("a log that tells of its own bucket does not tell of itself") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  const std::string body = "<BucketLoggingStatus><LoggingEnabled><TargetBucket>target</TargetBucket>"
                           "<TargetPrefix>log/</TargetPrefix></LoggingEnabled></BucketLoggingStatus>";
  REQUIRE(world.s3.put("/target?logging", body).status == 200);
  world.s3.get("/target/x");
  world.pass_period();
  const int delivered = world.delivered;
  CHECK(delivered == 1);
  world.pass_period();
  CHECK(world.delivered == delivered);
}

TEST_CASE("a log waits while its bucket does not take it, and an interrupted delivery is the same object again") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  world.s3.get("/box/x");
  world.s3.send("DELETE", "/target?policy");
  world.pass_period();
  CHECK(world.keys("log/").empty());
  world.allow("logging.s3.amazonaws.com");
  // The node dies between the delivery and the removal of the pages.
  world.s3.metadata.fail_next_commit(Error(Errc::unavailable, "the node dies"));
  world.run(world.carrier.carry({}));
  CHECK(world.run(world.carrier.carry({})));
  CHECK(world.keys("log/").size() == 1);
  const int delivered = world.delivered;
  CHECK(world.run(world.carrier.carry({})));
  CHECK(world.delivered == delivered);

  world.s3.get("/box/x");
  CHECK(world.run(world.keeper.write({})));
  world.s3.send("DELETE", "/target?policy");
  world.s3.clock.advance(std::chrono::hours(25));
  CHECK(world.run(world.carrier.carry({})));
  world.allow("logging.s3.amazonaws.com");
  CHECK(world.run(world.carrier.carry({})));
  CHECK(world.keys("log/").size() == 1);  // after a day it was given up
}

TEST_CASE("a log that is told to slow down waits, and those behind it do not") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  world.s3.get("/box/x");
  world.s3.clock.advance(seconds(320));
  world.s3.get("/box/y");
  world.refusal = &s3::kSlowDown;
  world.refuse_deliveries = 1;
  world.pass_period();
  CHECK(world.keys("log/").size() == 1);
  world.pass_period();
  CHECK(world.keys("log/").size() == 2);
}

TEST_CASE("a log that is still told to slow down after a day is given up") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  world.s3.get("/box/x");
  CHECK(world.run(world.keeper.write({})));
  world.s3.clock.advance(std::chrono::hours(25));
  world.refusal = &s3::kSlowDown;
  world.refuse_deliveries = 1;
  CHECK(world.run(world.carrier.carry({})));
  CHECK(world.pages().empty());
  CHECK(world.delivered == 0);
}

TEST_CASE("a page that cannot be read takes no other with it") {
  ReportsWorld world;
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  for (const char* path : {"/box/before", "/box/behind"}) {
    world.s3.get(path);
    CHECK(world.run(world.keeper.write({})));
  }
  REQUIRE(world.pages().size() == 2);
  const std::string between = world.pages().front() + "x";
  REQUIRE(sim::SimWorld(1).run(world.books.write({}, between, "\xff", 0)).has_value());
  world.pass_period();
  CHECK(world.keys("log/").size() == 2);
  CHECK(world.pages() == std::vector{between});
  world.s3.clock.advance(std::chrono::hours(25));
  CHECK(world.run(world.carrier.carry({})));
  CHECK(world.pages().empty());
}

TEST_CASE("the group LogDelivery can be let in by an ACL, and what a grant was needed for is told") {
  ReportsWorld world;
  world.s3.put("/acls", "", {{"x-amz-object-ownership", "ObjectWriter"}, {"x-amz-acl", "log-delivery-write"}});
  world.s3.put("/open", "", {{"x-amz-object-ownership", "ObjectWriter"}, {"x-amz-acl", "public-read"}});
  const auto log_of = [&](const std::string& bucket, const std::string& grants) {
    const std::string enabled = "<LoggingEnabled><TargetBucket>acls</TargetBucket>" + grants + "<TargetPrefix/></LoggingEnabled>";
    return world.s3.put("/" + bucket + "?logging", "<BucketLoggingStatus>" + enabled + "</BucketLoggingStatus>");
  };
  const std::string grants =
      "<TargetGrants><Grant><Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"Group\">"
      "<URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee><Permission>READ</Permission></Grant></TargetGrants>";
  REQUIRE(log_of("open", grants).status == 200);
  CHECK(world.s3.get("/open?logging").body.find(grants) != std::string::npos);
  world.log.take();
  world.s3.send_unsigned("GET", "/acme:open");
  world.s3.get("/open");
  world.pass_period();
  const auto logs = world.s3.get("/acls?list-type=2").elements("Key");
  REQUIRE(logs.size() == 1);
  const std::string text = world.s3.send_unsigned("GET", "/acme:acls/" + logs[0]).body;
  const auto lines = split(text, '\n');
  REQUIRE(lines.size() == 3);
  CHECK(lines[0].ends_with(" - Yes -"));
  CHECK(lines[1].ends_with(" - - -"));
}

TEST_CASE("inventories are configured one by one, and what cannot be listed is refused") {
  ReportsWorld world;
  world.allow("s3.amazonaws.com");
  const auto put = [&](const std::string& body) { return world.s3.put("/box?inventory&id=a", body); };
  CHECK(put(inventory("a", "Current", "", "ORC")).code() == "NotImplemented");
  CHECK(put(inventory("b", "Current")).code() == "IdMismatch");
  CHECK(put(inventory("a", "Some")).code() == "MalformedXML");
  CHECK(put(inventory("a", "All", "<OptionalFields><Field>Colour</Field></OptionalFields>")).code() == "MalformedXML");
  const std::string good = inventory("a", "All", "<OptionalFields><Field>Size</Field><Field>ETag</Field></OptionalFields>");
  CHECK(put(good).status == 204);
  CHECK(put(good).status == 204);
  CHECK(world.s3.put("/box?inventory&id=b", inventory("b", "Current")).status == 204);
  CHECK(world.s3.get("/box?inventory&id=a").body.ends_with(good));
  CHECK(world.s3.get("/box?inventory").elements("Id") == std::vector<std::string>{"a", "b"});
  CHECK(world.s3.send("DELETE", "/box?inventory&id=a").status == 204);
  CHECK(world.s3.send("DELETE", "/box?inventory&id=a").code() == "NoSuchConfiguration");
  CHECK(world.s3.get("/box?inventory&id=a").code() == "NoSuchConfiguration");
  world.s3.send("DELETE", "/target?policy");
  CHECK(put(good).code() == "InvalidS3DestinationBucket");
}

TEST_CASE("another tenant's bucket of the same name is not the source that a policy means") {
  ReportsWorld world;
  world.s3.credentials.add("OTHER", gateway::iam::root_of("other", "default"));
  std::string body = inventory("a", "Current");
  body.insert(body.find("target"), "acme:");
  for (const std::string source : {"box", "other:box"}) {
    world.s3.sender = kAccessKey;
    world.allow("s3.amazonaws.com", R"(,"Condition":{"ArnLike":{"aws:SourceArn":"arn:aws:s3:::)" + source + "\"}}");
    world.s3.sender = "OTHER";
    world.s3.put("/box");
    CHECK(world.s3.put("/box?inventory&id=a", body).status == (source == "box" ? 400 : 204));
  }
}

TEST_CASE("a log does not go to another tenant who has taken the name of its target") {
  ReportsWorld world;
  world.s3.credentials.add("OTHER", gateway::iam::root_of("other", "default"));
  world.s3.credentials.traits_of.emplace("other", gateway::iam::TenantTraits("acme"));
  world.allow("logging.s3.amazonaws.com");
  REQUIRE(world.log_to("target").status == 200);
  REQUIRE(world.s3.send("DELETE", "/target").status == 204);
  world.s3.get("/box/secret");
  world.s3.sender = "OTHER";
  REQUIRE(world.s3.put("/target").status == 200);
  world.allow("logging.s3.amazonaws.com");
  world.pass_period();
  CHECK(world.delivered == 1);
  CHECK(world.keys("log/").empty());
}

TEST_CASE("an inventory lists what is there, goes on where it was interrupted, and comes every day") {
  ReportsWorld world;
  world.s3.put("/target?policy", R"({"Statement":{"Effect":"Allow","Principal":{"Service":"s3.amazonaws.com"},
      "Action":"s3:PutObject","Resource":"arn:aws:s3:::target/lists/box/*",
      "Condition":{"StringEquals":{"s3:x-amz-acl":"bucket-owner-full-control"}}}})");
  world.s3.put("/box?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  world.s3.put("/box/a%22b", "1");
  world.s3.put("/box/a%22b", "22");
  world.s3.put("/box/gone", "1");
  world.s3.send("DELETE", "/box/gone");
  REQUIRE(world.s3.put("/box?inventory&id=now", inventory("now", "Current",
                       "<OptionalFields><Field>EncryptionStatus</Field><Field>Size</Field></OptionalFields>")).status == 204);
  REQUIRE(world.s3.put("/box?inventory&id=all", inventory("all", "All",
                       "<OptionalFields><Field>Size</Field><Field>ObjectOwner</Field></OptionalFields>")).status == 204);
  reports::Inventories::InventoriesOptions options;
  options.node = 1;
  options.entries_per_second = 0;  // the clock stands still
  reports::Inventories inventories(world.s3.metadata, world.s3.clock, world.s3.rng, world.deliver, options);
  world.refuse_deliveries = 2;  // of the first list, what comes after its file
  CHECK(world.run(inventories.look_for_lists({})));
  CHECK(world.run(inventories.look_for_lists({})));
  CHECK(world.delivered == 2 * 4);

  const auto list = [&](const std::string& id) {
    const std::string folder = "lists/box/" + id + "/";
    const std::string text = world.read(folder + "2013-05-24T00-00Z/manifest.json");
    CHECK(world.read(folder + "2013-05-24T00-00Z/manifest.checksum") == hex_encode(as_bytes(md5(as_bytes(text)))));
    const auto manifest = boost::json::parse(text);
    CHECK(manifest.at("sourceBucket") == "box");
    CHECK(manifest.at("destinationBucket") == "arn:aws:s3:::target");
    const auto& files = manifest.at("files").as_array();
    REQUIRE(files.size() == 1);
    const std::string key(files[0].at("key").as_string());
    CHECK(world.read(folder + "hive/dt=2013-05-24-00-00/symlink.txt") == "s3://target/" + key + "\n");
    const std::string file = world.read(key);
    CHECK(files[0].at("size").to_number<std::size_t>() == file.size());
    CHECK(std::string(files[0].at("MD5checksum").as_string()) == hex_encode(as_bytes(md5(as_bytes(file)))));
    return std::string(manifest.at("fileSchema").as_string()) + "\n" + unzip(file);
  };
  CHECK(list("now") == "Bucket, Key, Size, EncryptionStatus\n\"box\",\"a%22b\",\"2\",\"SSE-S3\"\n");
  const auto ids = world.s3.get("/box?versions").elements("VersionId");
  REQUIRE(ids.size() == 4);
  CHECK(list("all") == "Bucket, Key, VersionId, IsLatest, IsDeleteMarker, Size, ObjectOwner\n"
                       "\"box\",\"a%22b\",\"" + ids[0] + "\",\"true\",\"false\",\"2\",\"acme\"\n"
                       "\"box\",\"a%22b\",\"" + ids[1] + "\",\"false\",\"false\",\"1\",\"acme\"\n"
                       "\"box\",\"gone\",\"" + ids[2] + "\",\"true\",\"true\",\"\",\"acme\"\n"
                       "\"box\",\"gone\",\"" + ids[3] + "\",\"false\",\"false\",\"1\",\"acme\"\n");
  CHECK(world.run(inventories.look_for_lists({})));
  CHECK(world.delivered == 8);
  world.s3.clock.advance(std::chrono::hours(24));
  CHECK(world.run(inventories.look_for_lists({})));
  CHECK(world.delivered == 16);
}

TEST_CASE("gzip gives back what went in, however large and in whatever pieces") {
  SeededRng rng(1);
  std::string noise(300'000, '\0');
  rng.fill(std::as_writable_bytes(std::span(noise)));
  Gzip file;
  std::string all;
  for (const std::string& piece : {std::string(), noise, std::string(1'000'000, 'a'), std::string("end")}) {
    file.append(piece);
    all += piece;
  }
  CHECK(file.size() > noise.size() / 2);
  CHECK(unzip(std::move(file).finish()) == all);
  CHECK(unzip(Gzip().finish()).empty());
}

}  // namespace gabion::test
