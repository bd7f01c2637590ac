// Event notifications as clients set and read them: what is taken, what is refused and how.
#include <boost/json.hpp>
#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/bucket/notification_body.h"
#include "gateway/upkeep/events.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

gateway::s3::Options with_hook() {
  gateway::s3::Options options;
  options.event_targets = {"hook:webhook"};
  return options;
}

std::string notification_document(const std::string& content) {
  const std::string root = "NotificationConfiguration";
  return "<" + root + " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" + content + "</" + root + ">";
}
std::string queue(const std::string& content) {
  return notification_document("<QueueConfiguration><Id>n</Id>" + content + "</QueueConfiguration>");
}
std::string topic(const std::string& id, const std::string& event, const std::string& prefix, const std::string& suffix) {
  return "<TopicConfiguration><Id>" + id + "</Id><Topic>arn:gabion:sns::hook:webhook</Topic><Event>s3:" + event +
         "</Event><Filter><S3Key><FilterRule><Name>Prefix</Name><Value>" + prefix + "</Value></FilterRule><FilterRule>"
         "<Name>Suffix</Name><Value>" + suffix + "</Value></FilterRule></S3Key></Filter></TopicConfiguration>";
}

const std::string kHook = "<Queue>arn:gabion:sqs::hook:webhook</Queue>";
const std::string kCreated = "<Event>s3:ObjectCreated:*</Event>";

}  // namespace

TEST_CASE("a bucket has the notifications that it was given, until an empty configuration takes them away") {
  S3World world(with_hook());
  world.put("/box");
  CHECK(world.get("/box?notification").body.ends_with(notification_document("")));
  const std::string wanted =
      queue(kHook + kCreated + "<Event>s3:ObjectRemoved:Delete</Event><Filter><S3Key><FilterRule><Name>Prefix</Name>"
                               "<Value>in/</Value></FilterRule></S3Key></Filter>");
  CHECK(world.put("/box?notification", wanted).status == 200);
  CHECK(world.get("/box?notification").body.ends_with(wanted));
  CHECK(world.put("/box?notification", notification_document("")).status == 200);
  CHECK(world.get("/box?notification").body.ends_with(notification_document("")));
}

TEST_CASE("notifications that cannot be told are refused") {
  S3World world(with_hook());
  world.put("/box");
  const auto filter = [](const std::string& rule) {
    return kHook + kCreated + "<Filter><S3Key>" + rule + rule + "</S3Key></Filter>";
  };
  struct Case {
    std::string body;
    const char* code;
  };
  const Case cases[] = {
      {"", "MalformedXML"},
      {notification_document("<Queue></Queue>"), "MalformedXML"},
      {queue(kCreated), "MalformedXML"},
      {queue(kHook), "MalformedXML"},
      {queue("<Queue>arn:gabion:sqs::other:webhook</Queue>" + kCreated), "InvalidArgument"},
      {queue("<Queue>arn:aws:sqs:us-east-1:1:hook</Queue>" + kCreated), "InvalidArgument"},
      {queue(kHook + "<Event>s3:ObjectRestore:Post</Event>"), "InvalidArgument"},
      {queue(filter("<FilterRule><Name>prefix</Name><Value>a</Value></FilterRule>")), "InvalidArgument"},
      {queue(filter("<FilterRule><Name>infix</Name><Value>a</Value></FilterRule>")), "InvalidArgument"},
      {notification_document("<TopicConfiguration>" + kHook + kCreated + "</TopicConfiguration>"), "MalformedXML"},
      {notification_document(topic("n", "ObjectCreated:*", "100%", "")), "InvalidArgument"},
      {notification_document("<EventBridgeConfiguration/>"), "NotImplemented"},
  };
  for (const Case& c : cases) {
    INFO(c.body);
    CHECK(world.put("/box?notification", c.body).code() == c.code);
  }
  CHECK(world.get("/box?notification").body.ends_with(notification_document("")));
}

TEST_CASE("filters are URL-encoded, and read back as they were written") {
  SeededRng rng(1);
  const std::string wanted = notification_document(topic("n", "ObjectCreated:*", "my+files/day%3D", "%2b.jpg"));
  const auto all = gateway::s3::parse_notifications(wanted, {"hook:webhook"}, rng);
  REQUIRE(all.has_value());
  CHECK(all->notifications(0).prefix() == "my files/day=");
  CHECK(all->notifications(0).suffix() == "+.jpg");
  CHECK(gateway::s3::notifications_xml(*all, {"hook:webhook"}).ends_with(wanted));
}

TEST_CASE("no event is wanted by two notifications") {
  S3World world(with_hook());
  world.put("/box");
  const auto beside = [&](const std::string& event, const std::string& prefix, const std::string& suffix) {
    const std::string both = topic("a", "ObjectCreated:*", "in/", ".jpg") + topic("b", event, prefix, suffix);
    return world.put("/box?notification", notification_document(both)).status;
  };
  CHECK(beside("ObjectCreated:*", "", "") == 400);
  CHECK(beside("ObjectCreated:Put", "in%2Fnew/", "jpg") == 400);
  CHECK(beside("ObjectCreated:Put", "in/", ".png") == 200);
  CHECK(beside("ObjectCreated:Put", "out/", ".jpg") == 200);
  CHECK(beside("ObjectRemoved:*", "in/", ".jpg") == 200);
}

TEST_CASE("what is wanted still goes on from where it is") {
  S3World world(with_hook());
  world.put("/box");
  const auto since = [&] {
    sim::SimWorld runner(1);
    const auto buckets = runner.run(world.metadata.buckets({}));
    const auto document = runner.run(world.metadata.document({}, buckets->at(0).id(), metadata::DOCUMENT_NOTIFICATION));
    gateway::upkeep::Notifications all;
    CHECK(all.ParseFromString(document->content()));
    return all.notifications(0).since_us();
  };
  world.put("/box?notification", queue(kHook + kCreated));
  const WallMicros begun = since();
  CHECK(begun == world.clock.wall());
  world.clock.advance(std::chrono::hours(1));
  world.put("/box?notification", queue(kHook + kCreated));
  CHECK(since() == begun);
  world.put("/box?notification", queue(kHook + "<Event>s3:ObjectRemoved:*</Event>"));
  CHECK(since() == world.clock.wall());
}

TEST_CASE("events tell how an object came to be, who did it, and what became of it") {
  S3World world(with_hook());
  world.put("/quiet");
  world.put("/box", "", {{"x-amz-object-ownership", "ObjectWriter"}});
  std::string wanted = kHook;
  for (const std::string name : {"ObjectCreated:*", "ObjectTagging:*", "ObjectAcl:Put", "ObjectRemoved:Delete"}) {
    wanted += "<Event>s3:" + name + "</Event>";
  }
  REQUIRE(world.put("/box?notification", queue(wanted)).status == 200);
  world.put("/box/a", "text");
  world.put("/quiet/a", "text");
  world.put("/box/b", "", {{"x-amz-copy-source", "box/a"}});
  const std::string upload = world.send("POST", "/box/c?uploads").element("UploadId");
  const std::string etag = world.put("/box/c?partNumber=1&uploadId=" + upload, "part").header("ETag");
  const std::string part = "<Part><PartNumber>1</PartNumber><ETag>" + etag + "</ETag></Part>";
  world.send("POST", "/box/c?uploadId=" + upload, {}, "<CompleteMultipartUpload>" + part + "</CompleteMultipartUpload>");
  world.put("/box/a?tagging", "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>");
  world.send("DELETE", "/box/a?tagging");
  world.put("/box/a?acl", "", {{"x-amz-acl", "public-read"}});
  world.send("DELETE", "/box/a");
  world.put("/box/b", "more", {{"x-amz-write-offset-bytes", "4"}});
  world.put("/box/d?renameObject", "", {{"x-amz-rename-source", "b"}});

  sim::SimWorld runner(1);
  const auto buckets = runner.run(world.metadata.buckets({}));
  const auto document = runner.run(world.metadata.document({}, buckets->at(0).id(), metadata::DOCUMENT_NOTIFICATION));
  gateway::upkeep::Notifications all;
  REQUIRE(all.ParseFromString(document->content()));
  const auto page = runner.run(world.metadata.journal({}, metadata::kRootGroup, buckets->at(0).id(), 0, 100));
  const std::string message = gateway::upkeep::event_message({"here", "box", "acme"}, {all.notifications(0)}, page->entries);
  std::vector<std::string> told;
  const auto records = boost::json::parse(message);
  for (const auto& record : records.at("Records").as_array()) {
    told.push_back(std::string(record.at("eventName").as_string()) + " " +
                   std::string(record.at("s3").at("object").at("key").as_string()));
    CHECK(record.at("userIdentity").at("principalId") == "AWS:default");
    CHECK(record.at("requestParameters").at("sourceIPAddress") == "192.0.2.7");
    CHECK(record.at("responseElements").at("x-amz-request-id") == "4442587FB7D0A2F9");
  }
  CHECK(told == std::vector<std::string>{"ObjectCreated:Put a", "ObjectCreated:Copy b", "ObjectCreated:CompleteMultipartUpload c",
                                         "ObjectTagging:Put a", "ObjectTagging:Delete a", "ObjectAcl:Put a",
                                         "ObjectRemoved:Delete a", "ObjectCreated:Put b", "ObjectCreated:Copy d",
                                         "ObjectRemoved:Delete b"});
  // Nobody is told of the other bucket, so its journal says no more than it needs to.
  const auto quiet = runner.run(world.metadata.journal({}, metadata::kRootGroup, buckets->at(1).id(), 0, 100));
  REQUIRE(quiet->entries.size() == 1);
  CHECK_FALSE(quiet->entries.at(0).has_origin());
}
