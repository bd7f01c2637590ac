// Uploads from HTML forms: the parser of their bodies, the policies that sign them, and what becomes of them.
#include <catch2/catch_test_macros.hpp>

#include "gateway/aws/signing.h"
#include "gateway/s3/web/form_parser.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using namespace gabion::gateway::s3;
using test::Answer;
using test::S3World;

namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;

std::string part(const std::string& head, const std::string& content) {
  return "--frontier\r\nContent-Disposition: form-data; " + head + "\r\n\r\n" + content + "\r\n";
}

std::string form(const Fields& fields, const std::string& file, const std::string& file_name = "a.txt") {
  std::string out;
  for (const auto& [name, value] : fields) out += part("name=\"" + name + "\"", value);
  return out + part("name=\"file\"; filename=\"" + file_name + "\"\r\nContent-Type: text/x-ignored", file) + "--frontier--\r\n";
}

// What is read of a form that comes in pieces of `size` bytes: "name=value;...|file name|content", or the error.
std::string parse(const std::string& body, std::size_t size) {
  FormParser parser("frontier");
  std::string out, content;
  bool in_file = false;
  for (std::size_t at = 0; at < body.size(); at += size) {
    const std::string piece = body.substr(at, size);
    ByteView input = as_bytes(piece);
    if (!in_file) {
      const auto complete = parser.read_fields(input);
      if (!complete) return std::string(complete.error().code->name);
      in_file = *complete;
    }
    while (in_file && !input.empty() && !parser.ended()) content += as_text(parser.read_file(input));
  }
  if (!in_file || !parser.ended()) return "incomplete";
  for (const auto& field : parser.fields().headers) out += field.name + "=" + field.value + ";";
  return out + "|" + parser.file_name() + "|" + content;
}

struct FormWorld : S3World {
  FormWorld() { put("/box"); }

  static std::string policy(const std::string& conditions, const std::string& expiration = "2013-05-24T01:00:00Z") {
    const std::string text = R"({"expiration":")" + expiration + R"(","conditions":[)" + conditions + "]}";
    return base64_encode(as_bytes(text));
  }
  // With the fields that sign it, which its policy must cover, too.
  static Fields sign(Fields fields, const std::string& conditions, const std::string& expiration = "2013-05-24T01:00:00Z") {
    const std::string credential = std::string(test::kAccessKey) + "/" + std::string(test::kScope);
    const std::string text = policy(conditions + R"(,{"x-amz-credential":")" + credential +
                                        R"("},{"x-amz-algorithm":"AWS4-HMAC-SHA256"},["starts-with","$x-amz-date",""])",
                                    expiration);
    fields.emplace_back("X-Amz-Credential", credential);
    fields.emplace_back("X-Amz-Algorithm", "AWS4-HMAC-SHA256");
    fields.emplace_back("X-Amz-Date", std::string(test::kTimestamp));
    fields.emplace_back("Policy", text);
    fields.emplace_back("X-Amz-Signature",
                        signing_key(test::kAccessKey, test::kSecretKey, "20130524", "us-east-1").hmac.sign_hex(text));
    return fields;
  }
  Answer post(const std::string& body, const std::string& target = "/box", std::size_t piece = 1000) {
    std::vector<std::string> pieces;
    for (std::size_t at = 0; at < body.size(); at += piece) pieces.push_back(body.substr(at, piece));
    test::FakeExchange exchange(head("POST", target, {{"content-type", "multipart/form-data; boundary=frontier"},
                                                      {"content-length", std::to_string(body.size())}}), std::move(pieces));
    return run(exchange);
  }
};

const std::string kAny = R"({"bucket":"box"},["starts-with","$key",""])";

}  // namespace

TEST_CASE("a form is read the same in pieces of any size") {
  const std::string content = "\r\n\r\r\n--frontie\r\n-- \r\n--\r\n--fronti er\r\n";
  const std::string body = "preamble\r\n" + form({{"Key", "a\r\nb"}, {"empty", ""}}, content, "C:\\photos\\me \\\"x\\\".jpg");
  const std::string expected = "key=a\r\nb;empty=;|me \"x\".jpg|" + content;
  for (std::size_t size = 1; size <= body.size(); ++size) {
    INFO(size);
    REQUIRE(parse(body, size) == expected);
  }
}

TEST_CASE("bodies that are no form with a file are refused, and so is too much before the file") {
  for (std::size_t size : {1, 7, 100000}) {
    CHECK(parse("", size) == "incomplete");
    CHECK(parse("--frontier--\r\n", size) == "InvalidArgument");
    CHECK(parse(part("name=\"key\"", "a") + "--frontier--\r\n", size) == "InvalidArgument");
    CHECK(parse("--frontier\r\nContent-Type: text/plain\r\n\r\nx\r\n--frontier--", size) == "MalformedPOSTRequest");
    CHECK(parse(part("name=\"file\"", "cut off"), size) == "incomplete");
    CHECK(parse(form({{"a", std::string(21000, 'x')}}, "text"), size) == "MaxPostPreDataLengthExceededError");
    CHECK(parse(std::string(21000, 'x'), size) == "MaxPostPreDataLengthExceededError");
  }
  CHECK(form_boundary("multipart/form-data; charset=utf-8; boundary=\"a b\"") == "a b");
  CHECK(form_boundary("Multipart/Form-Data;boundary=x") == "x");
  for (const char* type : {"", "multipart/form-data", "multipart/mixed; boundary=x", "multipart/form-data; boundary="}) {
    CHECK_FALSE(form_boundary(type));
  }
}

TEST_CASE("a signed form stores its file with all that its fields say") {
  FormWorld world;
  const Fields fields = {{"key", "user/${filename}"},
                         {"Content-Type", "image/png"},
                         {"Cache-Control", "no-cache"},
                         {"x-amz-meta-colour", "blue"},
                         {"tagging", "<Tagging><TagSet><Tag><Key>a b</Key><Value>c</Value></Tag></TagSet></Tagging>"},
                         {"x-ignore-submit", "Send"}};
  CHECK(world.post(form(FormWorld::sign(fields, kAny), "text")).code() == "AccessDenied");  // fields without a condition
  const std::string conditions = kAny + R"(,["starts-with","$Content-Type","image/"],{"cache-control":"no-cache"},
      ["starts-with","$x-amz-meta-colour",""],["starts-with","$tagging",""])";
  const std::string file = std::string(5000, 'x') + "\r\n--front" + std::string(5000, 'y');
  CHECK(world.post(form(FormWorld::sign(fields, conditions), file, "me.png")).status == 204);
  const Answer read = world.get("/box/user/me.png");
  CHECK(read.body == file);
  CHECK(read.header("Content-Type") == "image/png");
  CHECK(read.header("Cache-Control") == "no-cache");
  CHECK(read.header("x-amz-meta-colour") == "blue");
  CHECK(world.get("/box/user/me.png?tagging").element("Key") == "a b");
  Fields wrong = fields;
  wrong[4].second = "<Tagging><TagSet><Tag><Key>a b</Key><Value>&amp;</Value></Tag></TagSet></Tagging>";
  CHECK(world.post(form(FormWorld::sign(wrong, conditions), file)).code() == "InvalidTag");
}

TEST_CASE("a form says how its success is answered") {
  FormWorld world;
  const auto post = [&](Fields fields) {
    fields.emplace_back("key", "a b/ü");
    return world.post(form(FormWorld::sign(fields, kAny + R"(,["starts-with","$success_action_status",""],
        ["starts-with","$success_action_redirect",""])"), "text"));
  };
  const Answer plain = post({});
  CHECK(plain.status == 204);
  CHECK(plain.header("ETag") == "\"1cb251ec0d568de6a929b520c4aed8d1\"");
  CHECK(plain.header("Location") == "http://s3.example.com/acme:box/a%20b/%C3%BC");
  CHECK(post({{"success_action_status", "200"}}).status == 200);
  CHECK(post({{"success_action_status", "404"}}).status == 204);
  const Answer created = post({{"success_action_status", "201"}});
  CHECK(created.status == 201);
  CHECK(created.element("Bucket") == "box");
  CHECK(created.element("Key") == "a b/ü");
  CHECK(created.element("Location") == "http://s3.example.com/acme:box/a%20b/%C3%BC");
  CHECK(created.element("ETag") == "&quot;1cb251ec0d568de6a929b520c4aed8d1&quot;");
  const Answer redirected = post({{"success_action_redirect", "https://example.com/done?x=1"}});
  CHECK(redirected.status == 303);
  CHECK(redirected.header("Location") ==
        "https://example.com/done?x=1&bucket=box&key=a%20b%2F%C3%BC&etag=%221cb251ec0d568de6a929b520c4aed8d1%22");
  CHECK(post({{"success_action_redirect", "javascript:alert(1)"}}).status == 204);
}

TEST_CASE("a form that its policy does not allow stores nothing") {
  FormWorld world;
  const auto post = [&](const Fields& fields, const std::string& conditions,
                        const std::string& expiration = "2013-05-24T01:00:00Z") {
    const Answer answer = world.post(form(FormWorld::sign(fields, conditions, expiration), "0123456789"));
    return answer.status < 300 ? "stored" : answer.code();
  };
  const Fields key = {{"key", "user/x"}};
  CHECK(post(key, kAny) == "stored");
  world.send("DELETE", "/box/user/x");
  CHECK(post(key, kAny, "2013-05-24T00:00:00Z") == "AccessDenied");
  CHECK(post(key, kAny, "soon") == "InvalidPolicyDocument");
  CHECK(post(key, R"({"bucket":"other"},["starts-with","$key",""])") == "AccessDenied");
  CHECK(post(key, R"(["starts-with","$key",""])") == "AccessDenied");  // the bucket needs a condition as well
  CHECK(post(key, R"({"bucket":"box"},["eq","$key","user/"])") == "AccessDenied");
  CHECK(post(key, R"({"bucket":"box"},["StArTs-WiTh","$KeY","admin/"])") == "AccessDenied");
  CHECK(post(key, R"({"bucket":"box"},["contains","$key",""])") == "InvalidPolicyDocument");
  CHECK(post(key, R"({"bucket":"box"},{})") == "InvalidPolicyDocument");
  CHECK(post(key, kAny + R"(,["content-length-range",0])") == "InvalidPolicyDocument");
  CHECK(post(key, kAny + R"(,["content-length-range",-1,5])") == "InvalidPolicyDocument");
  CHECK(post(key, kAny + R"(,["content-length-range",0,9])") == "EntityTooLarge");
  CHECK(post(key, kAny + R"(,["content-length-range",11,20])") == "EntityTooSmall");
  CHECK(post({{"key", "user/x"}, {"Content-Type", "image/png, text/html"}},
             kAny + R"(,["starts-with","$Content-Type","image/"])") == "AccessDenied");
  CHECK(post({}, kAny) == "InvalidArgument");
  CHECK(post({{"key", ""}}, kAny) == "InvalidArgument");
  CHECK(post({{"key", "user/x"}, {"KEY", "user/x"}}, kAny) == "InvalidArgument");
  CHECK(post({{"key", "../x"}}, kAny) == "InvalidURI");
  CHECK(world.get("/box/user/x").status == 404);
  CHECK(post(key, kAny + R"(,["content-length-range",10,10])") == "stored");
}

TEST_CASE("who sends a form is known by its signature alone") {
  FormWorld world;
  Fields fields = FormWorld::sign({{"key", "x"}}, kAny);
  for (const char* name : {"X-Amz-Credential", "X-Amz-Date", "Policy", "X-Amz-Signature"}) {
    INFO(name);
    Fields fewer = fields;
    std::erase_if(fewer, [&](const auto& field) { return field.first == name; });
    CHECK(world.post(form(fewer, "text")).code() == "InvalidArgument");
  }
  fields.back().second[0] ^= 1;
  CHECK(world.post(form(fields, "text")).code() == "SignatureDoesNotMatch");

  // Signature Version 2, as old tools sign.
  const std::string policy = FormWorld::policy(kAny);
  Fields old = {{"key", "x"}, {"AWSAccessKeyId", std::string(test::kAccessKey)}, {"policy", policy},
                {"signature", base64_encode(as_bytes(hmac_sha1(test::kSecretKey, policy)))}};
  CHECK(world.post(form(old, "old")).status == 204);
  CHECK(world.get("/box/x").body == "old");
  old[1].second = "nobody";
  CHECK(world.post(form(old, "text")).code() == "InvalidAccessKeyId");

  // Nobody may do what the bucket's policy lets everybody do.
  CHECK(world.post(form({{"key", "y"}}, "text"), "/acme:box").code() == "AccessDenied");
  world.put("/box?policy", R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:PutObject",
                               "Resource":"arn:aws:s3:::box/in/*"}})");
  CHECK(world.post(form({{"key", "y"}}, "text"), "/acme:box").code() == "AccessDenied");
  CHECK(world.post(form({{"key", "in/y"}}, "text"), "/acme:box").status == 204);
  CHECK(world.get("/box/in/y").body == "text");
}

TEST_CASE("a form that is cut off stores nothing, and a POST of something else is no upload") {
  FormWorld world;
  const std::string whole = form(FormWorld::sign({{"key", "x"}}, kAny), "text");
  CHECK(world.post(whole.substr(0, whole.find("text") + 4)).code() == "MalformedPOSTRequest");
  CHECK(world.post(whole.substr(0, 100)).code() == "MalformedPOSTRequest");
  CHECK(world.get("/box/x").status == 404);
  CHECK(world.post(whole, "/box/key").code() == "MethodNotAllowed");
  CHECK(world.post(whole, "/").code() == "MethodNotAllowed");
  CHECK(world.send("POST", "/box", {{"content-type", "text/plain"}}, "text").status == 412);
}
