#include "tests/unit/policy/documents.h"

using namespace gabion::gateway::policy;

namespace {

constexpr Answer none = Answer::none;
constexpr Answer delegated = Answer::delegated;
constexpr Answer allow = Answer::allow;
constexpr Answer deny = Answer::deny;

struct Asked {
  const char* statement;
  const char* action;
  const char* resource;
  Answer expected;
};

constexpr Asked kAsked[] = {
    {R"("Effect":"Allow","Action":"*","Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Deny","Action":"*","Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", deny},
    {R"("Effect":"Allow","Action":"s3:GetObject","Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","Action":"S3:getobject","Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","Action":"s3:GetObject","Resource":"*")", "s3:GetObjectAcl", "arn:aws:s3:::b/k", none},
    {R"("Effect":"Allow","Action":"s3:GetObject*","Resource":"*")", "s3:GetObjectAcl", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","Action":"s3:*","Resource":"*")", "iam:GetUser", "arn:aws:iam::acme:user/a", none},
    {R"("Effect":"Allow","Action":["s3:Put*","s3:Get*"],"Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","Action":["s3:Put*","s3:List?ucket"],"Resource":"*")", "s3:ListBucket", "arn:aws:s3:::b", allow},
    {R"("Effect":"Allow","NotAction":"s3:Delete*","Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","NotAction":"s3:Delete*","Resource":"*")", "s3:DeleteObject", "arn:aws:s3:::b/k", none},
    {R"("Effect":"Allow","NotAction":["s3:Delete*","s3:Get*"],"Resource":"*")", "s3:GetObject", "arn:aws:s3:::b/k", none},
    {R"("Effect":"Deny","NotAction":"s3:Get*","Resource":"*")", "s3:PutObject", "arn:aws:s3:::b/k", deny},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/*")", "s3:GetObject", "arn:aws:s3:::B/k", none},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/*")", "s3:ListBucket", "arn:aws:s3:::b", none},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b")", "s3:GetObject", "arn:aws:s3:::b/k", none},
    {R"("Effect":"Allow","Action":"*","Resource":["arn:aws:s3:::b","arn:aws:s3:::b/*"])", "s3:GetObject", "arn:aws:s3:::b/k",
     allow},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/${aws:username}/*")", "s3:GetObject", "arn:aws:s3:::b/alice/k",
     allow},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/${aws:username}/*")", "s3:GetObject", "arn:aws:s3:::b/bob/k",
     none},
    {R"("Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/${aws:nobody}/*")", "s3:GetObject", "arn:aws:s3:::b//k",
     none},
    {R"("Effect":"Allow","Action":"*","NotResource":"arn:aws:s3:::b/private/*")", "s3:GetObject", "arn:aws:s3:::b/k", allow},
    {R"("Effect":"Allow","Action":"*","NotResource":"arn:aws:s3:::b/private/*")", "s3:GetObject", "arn:aws:s3:::b/private/k",
     none},
    {R"("Effect":"Allow","Action":"*","NotResource":"arn:aws:s3:::b/${aws:nobody}/*")", "s3:GetObject", "arn:aws:s3:::b/k", none},
    {R"("Effect":"Deny","Action":"*","NotResource":"arn:aws:s3:::b/${aws:nobody}/*")", "s3:GetObject", "arn:aws:s3:::b/k", deny},
};

// Who asks. `names` are separated by spaces.
struct Person {
  const char* name;
  const char* account;
  const char* names;
};
constexpr Person kPeople[] = {
    {"nobody", "", ""},
    {"root", "acme", "arn:aws:iam::acme:root"},
    {"alice", "acme", "arn:aws:iam::acme:user/alice"},
    {"session", "acme", "arn:aws:sts::acme:assumed-role/r/s arn:aws:iam::acme:role/r"},
    {"stranger", "other", "arn:aws:iam::other:user/alice"},
};

struct Named {
  const char* principal;
  Answer answers[5];  // to kPeople
};

constexpr Named kNamed[] = {
    {R"("Effect":"Allow","Principal":"*")", {allow, allow, allow, allow, allow}},
    {R"("Effect":"Allow","Principal":{"AWS":"*"})", {allow, allow, allow, allow, allow}},
    {R"("Effect":"Allow","Principal":{"AWS":"acme"})", {none, delegated, delegated, delegated, none}},
    {R"("Effect":"Allow","Principal":{"AWS":"arn:aws:iam::acme:root"})", {none, delegated, delegated, delegated, none}},
    {R"("Effect":"Allow","Principal":{"CanonicalUser":"id-of-acme"})", {none, delegated, delegated, delegated, none}},
    {R"("Effect":"Allow","Principal":{"AWS":"arn:aws:iam::acme:user/alice"})", {none, none, allow, none, none}},
    {R"("Effect":"Allow","Principal":{"AWS":["acme","arn:aws:iam::acme:user/alice"]})",
     {none, delegated, allow, delegated, none}},
    {R"("Effect":"Allow","Principal":{"AWS":"arn:aws:iam::acme:role/r"})", {none, none, none, allow, none}},
    {R"("Effect":"Allow","Principal":{"AWS":"arn:aws:sts::acme:assumed-role/r/s"})", {none, none, none, allow, none}},
    {R"("Effect":"Allow","Principal":{"AWS":"arn:aws:sts::acme:assumed-role/r/other"})", {none, none, none, none, none}},
    {R"("Effect":"Allow","Principal":{"Service":"logging.s3.amazonaws.com"})", {none, none, none, none, none}},
    {R"("Effect":"Deny","Principal":"*")", {deny, deny, deny, deny, deny}},
    {R"("Effect":"Deny","Principal":{"AWS":"acme"})", {none, deny, deny, deny, none}},
    {R"("Effect":"Deny","Principal":{"AWS":"arn:aws:iam::acme:user/alice"})", {none, none, deny, none, none}},
    {R"("Effect":"Deny","NotPrincipal":{"AWS":"acme"})", {deny, none, deny, deny, deny}},
    {R"("Effect":"Deny","NotPrincipal":{"AWS":["acme","arn:aws:iam::acme:user/alice"]})", {deny, none, none, deny, deny}},
    {R"("Effect":"Deny","NotPrincipal":{"AWS":["acme","arn:aws:iam::acme:role/r"]})", {deny, none, deny, none, deny}},
};

struct Publicity {
  const char* statement;
  bool is_public;
};

constexpr Publicity kPublicity[] = {
    {R"("Effect":"Allow","Principal":"*")", true},
    {R"("Effect":"Allow","Principal":{"AWS":["acme","*"]})", true},
    {R"("Effect":"Allow","Principal":{"AWS":"acme"})", false},
    {R"("Effect":"Deny","Principal":"*")", false},
    {R"("Effect":"Allow","Principal":"*","Condition":{"StringEquals":{"aws:PrincipalAccount":"acme"}})", false},
    {R"("Effect":"Allow","Principal":"*","Condition":{"StringLike":{"aws:PrincipalAccount":"a*"}})", true},
    {R"("Effect":"Allow","Principal":"*","Condition":{"StringNotEquals":{"aws:PrincipalAccount":"acme"}})", true},
    {R"("Effect":"Allow","Principal":"*","Condition":{"StringEqualsIfExists":{"aws:PrincipalAccount":"acme"}})", true},
    {R"("Effect":"Allow","Principal":"*","Condition":{"StringEquals":{"s3:prefix":"a"}})", true},
    {R"("Effect":"Allow","Principal":"*","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}})", false},
    {R"("Effect":"Allow","Principal":"*","Condition":{"IpAddress":{"aws:SourceIp":["10.0.0.0/8","0.0.0.0/1"]}})", true},
    {R"("Effect":"Allow","Principal":"*","Condition":{"IpAddress":{"aws:SourceIp":"2001:db8::/32"}})", false},
    {R"("Effect":"Allow","Principal":"*","Condition":{"IpAddress":{"aws:SourceIp":"::/0"}})", true},
    {R"("Effect":"Allow","Principal":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"10.0.0.0/8"}})", true},
};

}  // namespace

TEST_CASE("a statement is about the actions and resources that it names") {
  const ListedFacts given = facts("aws:username=alice");
  for (const Asked& c : kAsked) {
    INFO(c.statement << ": " << c.action << " on " << c.resource);
    CHECK(parsed(document({c.statement}))->evaluate({c.action, c.resource, Caller(), given}) == c.expected);
  }
}

TEST_CASE("a statement is about the principals that it names") {
  for (const Named& c : kNamed) {
    const auto policy = parsed(document({fmt::format(R"({},"Action":"s3:*","Resource":"*")", c.principal)}), Kind::resource);
    for (std::size_t i = 0; i < std::size(kPeople); ++i) {
      INFO(c.principal << " and " << kPeople[i].name);
      std::vector<std::string> names;
      for (const auto name : gabion::split(kPeople[i].names, ' ')) names.emplace_back(name);
      if (!*kPeople[i].names) names.clear();
      const std::string id = *kPeople[i].account ? std::string("id-of-") + kPeople[i].account : std::string();
      Caller caller;
      caller.account = kPeople[i].account;
      caller.names = names;
      caller.canonical_id = id;
      CHECK(policy->evaluate({"s3:GetObject", "arn:aws:s3:::b/k", caller, ListedFacts()}) == c.answers[i]);
    }
  }
}

TEST_CASE("a trust policy names who may assume a role, identity providers and services too") {
  const auto trusting = parsed(R"({"Statement":[
      {"Effect":"Allow","Action":"sts:AssumeRoleWithWebIdentity","Principal":{"Federated":"accounts.example.com"}},
      {"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"backup.example.com"}}]})", Kind::trust);
  Caller web;
  web.federated = "accounts.example.com";
  Caller service;
  service.service = "backup.example.com";
  const ListedFacts given;
  CHECK(trusting->evaluate({"sts:AssumeRoleWithWebIdentity", "", web, given}) == allow);
  CHECK(trusting->evaluate({"sts:AssumeRole", "", web, given}) == none);
  CHECK(trusting->evaluate({"sts:AssumeRole", "", service, given}) == allow);
  CHECK(trusting->evaluate({"sts:AssumeRole", "", Caller(), given}) == none);
}

TEST_CASE("a denial counts wherever it is written") {
  constexpr auto kAllow = R"("Effect":"Allow","Action":"*","Resource":"*")";
  constexpr auto kDeny = R"("Effect":"Deny","Action":"s3:DeleteObject","Resource":"*")";
  const ListedFacts given;
  for (const auto& text : {document({kAllow, kDeny}), document({kDeny, kAllow})}) {
    const auto policy = parsed(text);
    CHECK(policy->evaluate({"s3:DeleteObject", "arn:aws:s3:::b/k", Caller(), given}) == deny);
    CHECK(policy->evaluate({"s3:GetObject", "arn:aws:s3:::b/k", Caller(), given}) == allow);
  }
}

TEST_CASE("a policy is public when everybody is allowed something, unless a condition names who") {
  for (const Publicity& c : kPublicity) {
    INFO(c.statement);
    const std::string rest = R"(,"Action":"s3:GetObject","Resource":"*")";
    CHECK(parsed(document({c.statement + rest}), Kind::resource)->is_public() == c.is_public);
  }
}

TEST_CASE("a policy tells the actions and resources that it was written with") {
  const auto policy = parsed(document({R"("Effect":"Allow","Action":["s3:Get*","s3:PutObject"],"Resource":"arn:aws:s3:::b/*")"}));
  CHECK(policy->actions() == std::vector<std::string>{"s3:Get*", "s3:PutObject"});
  CHECK(policy->resources() == std::vector<std::string>{"arn:aws:s3:::b/*"});
}

TEST_CASE("policies that count together allow what any of them allows, unless one denies it") {
  const PolicyPointer all[] = {parsed(document({R"("Effect":"Allow","Action":"s3:Get*","Resource":"*")"})),
                               parsed(document({R"("Effect":"Allow","Action":"s3:Put*","Resource":"*")",
                                                R"("Effect":"Deny","Action":"s3:GetBucketPolicy","Resource":"*")"}))};
  const auto policy = Policy::unite(all);
  const ListedFacts given;
  CHECK(policy->evaluate({"s3:GetObject", "arn:aws:s3:::b/k", Caller(), given}) == allow);
  CHECK(policy->evaluate({"s3:PutObject", "arn:aws:s3:::b/k", Caller(), given}) == allow);
  CHECK(policy->evaluate({"s3:GetBucketPolicy", "arn:aws:s3:::b", Caller(), given}) == deny);
  CHECK(policy->evaluate({"s3:DeleteObject", "arn:aws:s3:::b/k", Caller(), given}) == none);
}
