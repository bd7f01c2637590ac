#include "tests/unit/policy/documents.h"

using namespace gabion;
using namespace gabion::gateway::policy;

namespace {

constexpr Kind identity = Kind::identity;
constexpr Kind resource = Kind::resource;
constexpr Kind trust = Kind::trust;

// A policy; or, behind a '+', what a sound statement has in addition.
std::string written(std::string_view text) {
  if (!text.starts_with('+')) return std::string(text);
  return fmt::format(R"({{"Statement":{{"Effect":"Allow","Action":"*","Resource":"*",{}}}}})", text.substr(1));
}

struct Refusal {
  Kind kind;
  const char* text;  // see written()
  const char* error;  // what it says, or how that begins
};

constexpr Refusal kRefusals[] = {
    {identity, "", "line 1: this is not valid JSON"},
    {identity, "{\n\"Statement\": [\n}", "line 3: this is not valid JSON"},
    {identity, "{} x", "line 1: this is not valid JSON"},
    {identity, "[]", "a policy is a JSON object"},
    {identity, "\"text\"", "a policy is a JSON object"},
    {identity, "{}", "Statement is missing"},
    {identity, R"({"Statement":[]})", "Statement is empty"},
    {identity, R"({"Statement":"x"})", "Statement: this must be an object"},
    {identity, R"({"Statement":["x"]})", "Statement[0]: this must be an object"},
    {identity, R"({"Version":"2012-10-18","Statement":{}})", "Version: this must be \"2012-10-17\" or \"2008-10-17\""},
    {identity, R"({"Version":2012,"Statement":{}})", "Version: "},
    {identity, R"({"Id":5,"Statement":{}})", "Id: this must be a string"},
    {identity, R"({"statement":{}})", "the policy: there is no element 'statement'"},
    {identity, R"({"Statement":{"Action":"*","Resource":"*"}})", "Statement: Effect is missing"},
    {identity, R"({"Statement":{"Effect":"allow","Action":"*","Resource":"*"}})", "Statement.Effect: this must be \"Allow\" or"},
    {identity, R"({"Statement":{"Effect":"Allow","Resource":"*"}})", "Statement: Action is missing"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"*"}})", "Statement: Resource is missing"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"*","NotAction":"*","Resource":"*"}})",
     "Statement: Action and NotAction exclude each other"},
    {identity, R"(+"NotResource":"*")",
     "Statement: Resource and NotResource exclude each other"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":[],"Resource":"*"}})", "Statement.Action: the list is empty"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":5,"Resource":"*"}})", "Statement.Action: this must be a string or"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":["*",[]],"Resource":"*"}})",
     "Statement.Action: this must be a string or"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"GetObject","Resource":"*"}})",
     "Statement.Action: 'GetObject' is not an action"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"s3:","Resource":"*"}})", "Statement.Action: 's3:' is not an action"},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"s3:Get Object","Resource":"*"}})", "Statement.Action: "},
    {identity, R"({"Statement":{"Effect":"Allow","NotAction":"*:Get","Resource":"*"}})", "Statement.NotAction: "},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"*","Resource":"photos/*"}})",
     "Statement.Resource: 'photos/*' is neither an ARN nor \"*\""},
    {identity, R"({"Statement":{"Effect":"Allow","Action":"*","NotResource":"arn:aws:s3"}})", "Statement.NotResource: "},
    {identity, R"({"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"arn:aws:s3:::b/${aws:a"}})",
     "Statement.Resource: a variable that begins with ${ has no }"},
    {identity, R"(+"Principal":"*")",
     "Statement.Principal: not allowed in an identity-based policy"},
    {identity, R"(+"Conditions":{})",
     "Statement: there is no element 'Conditions'"},
    {identity, R"({"Statement":{"Effect":"Allow","Effect":"Deny","Action":"*","Resource":"*"}})",
     "an element is given twice in the same object"},
    {identity, R"(+"Condition":{"Bool":{"aws:a":true},"Bool":{"aws:b":true}})",
     "an element is given twice in the same object"},
    {identity, R"({"Statement":[{"Sid":"A","Effect":"Allow","Action":"*","Resource":"*"},
        {"Sid":"A","Effect":"Allow","Action":"*","Resource":"*"}]})",
     "Statement[1].Sid: 'A' is used twice"},
    {identity, R"({"Statement":{"Sid":"a b","Effect":"Allow","Action":"*","Resource":"*"}})", "Statement.Sid: this must be"},
    {identity, R"(+"Condition":[])", "Statement.Condition: this must be"},
    {identity, R"(+"Condition":{"Bool":true})", "Statement.Condition.Bool: "},
    {identity, R"(+"Condition":{"Same":{"aws:a":"b"}})",
     "Statement.Condition.Same.aws:a: 'Same' is not a condition operator"},
    {identity, R"(+"Condition":{"NullIfExists":{"aws:a":true}})",
     "Statement.Condition.NullIfExists.aws:a: 'NullIfExists' is not a condition operator"},
    {identity, R"(+"Condition":{"ForSomeValues:Bool":{"aws:a":true}})",
     "Statement.Condition.ForSomeValues:Bool.aws:a: "},
    {identity, R"(+"Condition":{"Bool":{"a":true}})",
     "Statement.Condition.Bool.a: 'a' is not a condition key"},
    {identity, R"(+"Condition":{"Bool":{"aws:a":[]}})",
     "Statement.Condition.Bool.aws:a: the list is empty"},
    {identity, R"(+"Condition":{"Bool":{"aws:a":"yes"}})",
     "Statement.Condition.Bool.aws:a: 'yes' is not true or false"},
    {identity, R"(+"Condition":{"NumericEquals":{"aws:a":"1e999"}})",
     "Statement.Condition.NumericEquals.aws:a: '1e999' is not a number"},
    {identity, R"(+"Condition":{"DateEquals":{"aws:a":"yesterday"}})",
     "Statement.Condition.DateEquals.aws:a: 'yesterday' is not a date"},
    {identity, R"(+"Condition":{"IpAddress":{"aws:a":"10.0.0.0/33"}})",
     "Statement.Condition.IpAddress.aws:a: '10.0.0.0/33' is not an address or a range of addresses"},
    {identity, R"(+"Condition":{"BinaryEquals":{"aws:a":"?"}})",
     "Statement.Condition.BinaryEquals.aws:a: '?' is not base64"},

    {resource, R"({"Statement":{"Effect":"Allow","Action":"*","Resource":"*"}})", "Statement: Principal is missing"},
    {resource, R"(+"Principal":"alice")",
     "Statement.Principal: this must be \"*\" or an object"},
    {resource, R"(+"Principal":{})", "Statement.Principal: this must be"},
    {resource, R"(+"Principal":{"User":"alice"})",
     "Statement.Principal.User: there is no such type"},
    {resource, R"(+"Principal":{"AWS":"arn:aws:iam::acme:user/*"})",
     "Statement.Principal.AWS: 'arn:aws:iam::acme:user/*' is not a principal"},
    {resource, R"(+"Principal":{"AWS":"arn:aws:iam::acme:group/x"})",
     "Statement.Principal.AWS: "},
    {resource, R"(+"Principal":{"AWS":"arn:aws:s3:::b"})",
     "Statement.Principal.AWS: "},
    {resource, R"(+"Principal":{"AWS":"Alice"})", "Statement.Principal.AWS: "},
    {resource, R"(+"NotPrincipal":{"AWS":"acme"})",
     "Statement.NotPrincipal: this can be used only with Deny"},
    {resource, R"({"Statement":{"Effect":"Deny","Action":"*","Resource":"*","NotPrincipal":{"AWS":"acme"},"Principal":"*"}})",
     "Statement: Principal and NotPrincipal exclude each other"},

    {trust, R"({"Statement":{"Effect":"Allow","Action":"sts:AssumeRole"}})", "Statement: Principal is missing"},
    {trust, R"({"Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"acme"},"Resource":"*"}})",
     "Statement.Resource: not allowed in a trust policy, which applies only to its role"},
};

struct Accepted {
  Kind kind;
  const char* text;  // see written()
};

constexpr Accepted kAccepted[] = {
    {identity, R"({"Statement":{"Effect":"Allow","Action":"*","Resource":"*"}})"},
    {identity, "\n {\"Statement\" : [ {\"Effect\":\"Allow\",\"Action\":\"s3:Get*\",\"Resource\":\"arn:aws:s3:::*\"} ] } \n"},
    {identity, R"({"Version":"2012-10-17","Id":"","Statement":{"Sid":"","Effect":"Deny",
        "NotAction":["s3:*","iam:?et*"],"NotResource":["*"]}})"},
    {identity, R"(+"Condition":{})"},
    {identity, R"(+"Condition":{"StringEquals":{"aws:a":"x:\"y\\"}})"},
    {identity, R"({"Version":"2008-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"arn:aws:s3:::b/${"}})"},
    {resource, R"({"Statement":{"Sid":"with spaces","Effect":"Allow","Action":"*","Resource":"*","Principal":"*"}})"},
    {resource, R"({"Statement":{"Effect":"Allow","Action":"*","Resource":"*","Principal":{"AWS":["*","123456789012","acme",
        "arn:aws:iam::acme:root","arn:aws:iam::acme:user/division/alice","arn:aws:iam::acme:role/r",
        "arn:aws:sts::acme:assumed-role/r/session"],"Service":"logging.s3.amazonaws.com",
        "CanonicalUser":"abc","Federated":"x"}}})"},
    {trust, R"({"Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"acme"}}})"},
};

std::string of_size(std::size_t bytes) {
  const std::string frame = R"({"Id":"","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}})";
  std::string out = frame;
  return out.insert(7, std::string(bytes - frame.size(), 'x'));
}

}  // namespace

TEST_CASE("what the grammar does not have is refused with a text that begins with the place") {
  for (const Refusal& c : kRefusals) {
    INFO(c.text);
    const auto policy = parse(written(c.text), c.kind);
    REQUIRE(!policy);
    CHECK(policy.error().code == Errc::invalid);
    CHECK(policy.error().message.substr(0, std::string_view(c.error).size()) == c.error);
  }
}

TEST_CASE("what the grammar has is accepted") {
  for (const Accepted& c : kAccepted) {
    INFO(c.text);
    const auto policy = parse(written(c.text), c.kind);
    INFO((policy ? std::string() : policy.error().message));
    CHECK(policy);
  }
}

TEST_CASE("a policy has a size at most, in which white space does not count") {
  CHECK(parse(of_size(kIdentityPolicyBytesMax), identity));
  CHECK(parse(of_size(kIdentityPolicyBytesMax) + std::string(1000, ' '), identity));
  const auto refused = parse(of_size(kIdentityPolicyBytesMax + 1), identity);
  REQUIRE(!refused);
  CHECK(refused.error().code == Errc::too_large);
  CHECK(!parse(std::string(1 << 20, ' '), identity));
}

TEST_CASE("a policy that is nested without end is refused") {
  CHECK(!parse(std::string(5000, '['), identity));
  std::string deep = R"({"Statement":)";
  for (int i = 0; i < 1000; ++i) deep += R"({"a":)";
  CHECK(!parse(deep, identity));
}
