#include "gateway/policy/condition.h"

#include "tests/unit/policy/documents.h"

using namespace gabion::gateway::policy;

namespace {

struct ConditionCase {
  const char* test;    // the operator
  const char* values;  // of the policy, as JSON
  const char* given;   // what the request has: facts
  bool holds;
};

// The key is aws:k.
constexpr ConditionCase kConditionCases[] = {
    {"StringEquals", R"("red")", "aws:k=red", true},
    {"StringEquals", R"("red")", "aws:k=Red", false},
    {"StringEquals", R"("red")", "aws:k=red ", false},
    {"StringEquals", R"("red")", "", false},
    {"StringEquals", R"("red")", "aws:other=red", false},
    {"StringEquals", R"(["blue","red"])", "aws:k=red", true},
    {"StringEquals", R"("r*")", "aws:k=red", false},
    {"StringEquals", R"("r*")", "aws:k=r*", true},
    {"StringEquals", R"("")", "aws:k=", true},
    {"StringEquals", R"("red")", "aws:k=blue&aws:k=red", true},
    {"StringEquals", "5", "aws:k=5", true},
    {"StringEquals", "true", "aws:k=true", true},
    {"StringNotEquals", R"("red")", "aws:k=blue", true},
    {"StringNotEquals", R"("red")", "aws:k=red", false},
    {"StringNotEquals", R"("red")", "", true},
    {"StringNotEquals", R"(["blue","red"])", "aws:k=red", false},
    {"StringNotEquals", R"(["blue","red"])", "aws:k=green", true},
    {"StringNotEquals", R"("red")", "aws:k=blue&aws:k=red", false},
    {"StringEqualsIgnoreCase", R"("ReD")", "aws:k=rEd", true},
    {"StringEqualsIgnoreCase", R"("ReD")", "aws:k=reed", false},
    {"StringNotEqualsIgnoreCase", R"("ReD")", "aws:k=rEd", false},
    {"StringNotEqualsIgnoreCase", R"("ReD")", "aws:k=reed", true},
    {"StringLike", R"("r*")", "aws:k=red", true},
    {"StringLike", R"("r?d")", "aws:k=red", true},
    {"StringLike", R"("r?d")", "aws:k=reed", false},
    {"StringLike", R"("R*")", "aws:k=red", false},
    {"StringLike", R"(["a*","r*"])", "aws:k=red", true},
    {"StringLike", R"("*")", "", false},
    {"StringNotLike", R"("r*")", "aws:k=red", false},
    {"StringNotLike", R"("r*")", "aws:k=blue", true},
    {"StringNotLike", R"("r*")", "", true},

    {"NumericEquals", "10", "aws:k=10", true},
    {"NumericEquals", R"("10")", "aws:k=10.0", true},
    {"NumericEquals", "10", "aws:k=11", false},
    {"NumericEquals", "10", "aws:k=ten", false},
    {"NumericEquals", "10", "", false},
    {"NumericNotEquals", "10", "aws:k=11", true},
    {"NumericNotEquals", "10", "aws:k=10", false},
    {"NumericNotEquals", "10", "", true},
    {"NumericLessThan", "10", "aws:k=9", true},
    {"NumericLessThan", "10", "aws:k=10", false},
    {"NumericLessThan", "10", "aws:k=-3", true},
    {"NumericLessThanEquals", "10", "aws:k=10", true},
    {"NumericLessThanEquals", "10", "aws:k=10.5", false},
    {"NumericGreaterThan", "10", "aws:k=10", false},
    {"NumericGreaterThan", "10", "aws:k=11", true},
    {"NumericGreaterThanEquals", "10", "aws:k=10", true},
    {"NumericGreaterThanEquals", "10", "aws:k=9", false},
    {"NumericGreaterThanEquals", "10", "aws:k=nan", false},

    {"DateEquals", R"("2026-01-02T03:04:05Z")", "aws:k=2026-01-02T03:04:05.000Z", true},
    {"DateEquals", R"("2026-01-02T04:04:05+01:00")", "aws:k=2026-01-02T03:04:05Z", true},
    {"DateEquals", R"("2026-01-02")", "aws:k=2026-01-02T00:00:00Z", true},
    {"DateNotEquals", R"("2026-01-02")", "aws:k=2026-01-02T00:00:00Z", false},
    {"DateNotEquals", R"("2026-01-02")", "aws:k=2026-01-03T00:00:00Z", true},
    {"DateLessThan", R"("2026-01-02T00:00:00Z")", "aws:k=2026-01-01T23:59:59Z", true},
    {"DateLessThan", R"("2026-01-02T00:00:00Z")", "aws:k=2026-01-02T00:00:00Z", false},
    {"DateLessThanEquals", R"("2026-01-02T00:00:00Z")", "aws:k=2026-01-02T00:00:00Z", true},
    {"DateGreaterThan", R"("2026-01-02T00:00:00Z")", "aws:k=2026-01-02T00:00:01Z", true},
    {"DateGreaterThan", R"("2026-01-02T00:00:00Z")", "aws:k=2026-01-02T00:00:00Z", false},
    {"DateGreaterThanEquals", R"("2026-01-02T00:00:00Z")", "aws:k=2026-01-02T00:00:00Z", true},
    {"DateLessThan", "1767312000", "aws:k=1767311999", true},
    {"DateLessThan", "1767312000", "aws:k=1767312000", false},
    {"DateLessThan", "1767312000", "aws:k=2026-01-01T23:59:59Z", true},
    {"DateLessThan", R"("2026-01-02")", "", false},

    {"Bool", R"("true")", "aws:k=true", true},
    {"Bool", "true", "aws:k=true", true},
    {"Bool", "true", "aws:k=false", false},
    {"Bool", "false", "aws:k=false", true},
    {"Bool", "false", "", false},
    {"BoolIfExists", "false", "", true},
    {"BoolIfExists", "false", "aws:k=true", false},

    {"BinaryEquals", R"("cmVk")", "aws:k=cmVk", true},
    {"BinaryEquals", R"("cmVk")", "aws:k=cmVl", false},

    {"IpAddress", R"("203.0.113.0/24")", "aws:k=203.0.113.7", true},
    {"IpAddress", R"("203.0.113.0/24")", "aws:k=203.0.114.7", false},
    {"IpAddress", R"("203.0.113.7")", "aws:k=203.0.113.7", true},
    {"IpAddress", R"("203.0.113.7")", "aws:k=203.0.113.8", false},
    {"IpAddress", R"("203.0.113.128/25")", "aws:k=203.0.113.127", false},
    {"IpAddress", R"("203.0.113.128/25")", "aws:k=203.0.113.129", true},
    {"IpAddress", R"("0.0.0.0/0")", "aws:k=203.0.113.7", true},
    {"IpAddress", R"("0.0.0.0/0")", "aws:k=2001:db8::1", false},
    {"IpAddress", R"("::/0")", "aws:k=2001:db8::1", true},
    {"IpAddress", R"("2001:db8::/33")", "aws:k=2001:db8:7fff::1", true},
    {"IpAddress", R"("2001:db8::/33")", "aws:k=2001:db8:8000::1", false},
    {"IpAddress", R"("203.0.113.0/24")", "aws:k=::ffff:203.0.113.7", true},
    {"IpAddress", R"(["10.0.0.0/8","203.0.113.0/24"])", "aws:k=203.0.113.7", true},
    {"IpAddress", R"("203.0.113.0/24")", "aws:k=unix", false},
    {"IpAddress", R"("203.0.113.0/24")", "", false},
    {"NotIpAddress", R"("203.0.113.0/24")", "aws:k=203.0.113.7", false},
    {"NotIpAddress", R"("203.0.113.0/24")", "aws:k=203.0.114.7", true},
    {"NotIpAddress", R"(["10.0.0.0/8","203.0.113.0/24"])", "aws:k=10.1.1.1", false},
    {"NotIpAddress", R"("203.0.113.0/24")", "", true},
    {"NotIpAddressIfExists", R"("203.0.113.0/24")", "", true},

    {"ArnEquals", R"("arn:aws:iam::acme:user/alice")", "aws:k=arn:aws:iam::acme:user/alice", true},
    {"ArnEquals", R"("arn:aws:iam::acme:user/*")", "aws:k=arn:aws:iam::acme:user/alice", true},
    {"ArnLike", R"("arn:aws:iam::*:user/a*")", "aws:k=arn:aws:iam::acme:user/alice", true},
    {"ArnLike", R"("arn:aws:iam::*:user/b*")", "aws:k=arn:aws:iam::acme:user/alice", false},
    {"ArnLike", R"("arn:aws:*:user/alice")", "aws:k=arn:aws:iam::acme:user/alice", false},
    {"ArnLike", R"("arn:aws:iam::a*e:user/alice")", "aws:k=arn:aws:iam::acme:x:e:user/alice", false},
    {"ArnLike", R"("arn:aws:iam:*")", "aws:k=arn:aws:iam::acme:user/alice", true},
    {"ArnLike", R"("*")", "aws:k=arn:aws:iam::acme:user/alice", true},
    {"ArnLike", R"("*")", "aws:k=alice", false},
    {"ArnNotEquals", R"("arn:aws:iam::acme:user/alice")", "aws:k=arn:aws:iam::acme:user/bob", true},
    {"ArnNotLike", R"("arn:aws:iam::acme:*")", "aws:k=arn:aws:iam::acme:user/bob", false},
    {"ArnNotLike", R"("arn:aws:iam::acme:*")", "aws:k=arn:aws:iam::other:user/bob", true},
    {"ArnNotLike", R"("arn:aws:iam::acme:*")", "", true},

    {"Null", "true", "", true},
    {"Null", "true", "aws:k=red", false},
    {"Null", "false", "aws:k=red", true},
    {"Null", R"("false")", "", false},

    {"StringEqualsIfExists", R"("red")", "", true},
    {"StringEqualsIfExists", R"("red")", "aws:k=red", true},
    {"StringEqualsIfExists", R"("red")", "aws:k=blue", false},
    {"StringNotEqualsIfExists", R"("red")", "aws:k=red", false},
    {"NumericLessThanIfExists", "5", "", true},
    {"NumericLessThanIfExists", "5", "aws:k=6", false},

    {"ForAllValues:StringEquals", R"(["red","blue"])", "aws:k=red&aws:k=blue", true},
    {"ForAllValues:StringEquals", R"(["red","blue"])", "aws:k=red&aws:k=green", false},
    {"ForAllValues:StringEquals", R"(["red","blue"])", "", true},
    {"ForAllValues:StringLike", R"("r*")", "aws:k=red&aws:k=rose", true},
    {"ForAllValues:StringNotEquals", R"(["red","blue"])", "aws:k=green&aws:k=red", false},
    {"ForAllValues:StringNotEquals", R"(["red","blue"])", "aws:k=green&aws:k=grey", true},
    {"ForAnyValue:StringEquals", R"(["red","blue"])", "aws:k=green&aws:k=red", true},
    {"ForAnyValue:StringEquals", R"(["red","blue"])", "aws:k=green&aws:k=grey", false},
    {"ForAnyValue:StringEquals", R"(["red","blue"])", "", false},
    {"ForAnyValue:StringEqualsIfExists", R"(["red","blue"])", "", true},
    {"ForAnyValue:StringNotEquals", R"(["red","blue"])", "aws:k=green&aws:k=red", true},
    {"ForAnyValue:StringNotEquals", R"(["red","blue"])", "aws:k=blue&aws:k=red", false},
    {"ForAnyValue:StringNotEquals", R"(["red","blue"])", "", false},

    {"StringEquals", R"("${aws:username}")", "aws:k=alice&aws:username=alice", true},
    {"StringEquals", R"("${aws:username}")", "aws:k=alice&aws:username=bob", false},
    {"StringEquals", R"("${aws:username}")", "aws:k=alice", false},
    {"StringNotEquals", R"("${aws:username}")", "aws:k=alice&aws:username=bob", true},
    {"StringNotEquals", R"("${aws:username}")", "aws:k=alice", false},
    {"StringLike", R"("home/${aws:username}/*")", "aws:k=home/alice/x&aws:username=alice", true},
    {"StringLike", R"("home/${aws:username}/*")", "aws:k=home/alice/x&aws:username=*", false},
    {"StringLike", R"("${*}")", "aws:k=*", true},
    {"StringLike", R"("${*}")", "aws:k=red", false},
    {"StringEqualsIgnoreCase", R"("${aws:username}")", "aws:k=ALICE&aws:username=Alice", true},
};

std::string policy_with(std::string_view effect, const ConditionCase& c) {
  return document({fmt::format(R"("Effect":"{}","Action":"*","Resource":"*","Condition":{{"{}":{{"aws:K":{}}}}})", effect, c.test,
                               c.values)});
}

}  // namespace

TEST_CASE("conditions hold as AWS documents their operators") {
  for (const ConditionCase& c : kConditionCases) {
    INFO(c.test << " " << c.values << " given " << c.given);
    const ListedFacts given = facts(c.given);
    const Question question{"s3:GetObject", "arn:aws:s3:::b/k", Caller(), given};
    CHECK((parsed(policy_with("Allow", c))->evaluate(question) == Answer::allow) == c.holds);
  }
}

TEST_CASE("a variable without a value never lets a denial lapse that names what is spared") {
  const ConditionCase c{"StringNotEquals", R"("${aws:username}")", "aws:k=alice", true};
  const ListedFacts given = facts(c.given);
  CHECK(parsed(policy_with("Deny", c))->evaluate({"s3:GetObject", "arn:aws:s3:::b/k", Caller(), given}) == Answer::deny);
}

TEST_CASE("a value that is too long to be compared meets the conditions of denials, and of no permission") {
  constexpr ConditionCase kTests[] = {
      {"StringLike", R"("*a?b*")", "", false},
      {"StringNotLike", R"("*a?b*")", "", false},
      {"ForAllValues:StringEquals", R"("a")", "", false},
      {"StringEqualsIfExists", R"("a")", "", false},
  };
  for (const ConditionCase& c : kTests) {
    INFO(c.test);
    const auto answer = [&](std::string_view effect, std::size_t size) {
      const ListedFacts given = {{"aws:k", std::string(size, 'x')}};
      return parsed(policy_with(effect, c))->evaluate({"s3:GetObject", "arn:aws:s3:::b/k", Caller(), given});
    };
    CHECK(answer("Allow", kComparedBytesMax + 1) == Answer::none);
    CHECK(answer("Deny", kComparedBytesMax + 1) == Answer::deny);
    CHECK((answer("Allow", kComparedBytesMax) == Answer::allow) == (answer("Deny", kComparedBytesMax) == Answer::deny));
  }
}

TEST_CASE("all conditions of a statement must hold") {
  const auto policy = parsed(document({R"("Effect":"Allow","Action":"*","Resource":"*","Condition":{
      "StringEquals":{"aws:a":"1","aws:b":"2"},"Bool":{"aws:c":true}})"}));
  const auto answer = [&](std::string_view text) {
    const ListedFacts given = facts(text);
    return policy->evaluate({"s3:GetObject", "arn:aws:s3:::b/k", Caller(), given});
  };
  CHECK(answer("aws:a=1&aws:b=2&aws:c=true") == Answer::allow);
  CHECK(answer("aws:a=1&aws:b=2&aws:c=false") == Answer::none);
  CHECK(answer("aws:a=1&aws:b=3&aws:c=true") == Answer::none);
  CHECK(answer("aws:b=2&aws:c=true") == Answer::none);
}
