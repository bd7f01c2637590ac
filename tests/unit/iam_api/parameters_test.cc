#include "gateway/iam_api/parameters.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::gateway::iam::api {
namespace {

TEST_CASE("a form gives its decoded parameters") {
  const auto form = Parameters::parse("Action=CreateUser&UserName=a%2Bb+c&Path=%2Fteam%2F&Empty=&Bare");
  REQUIRE(form.has_value());
  CHECK(form->get("Action") == "CreateUser");
  CHECK(form->get("UserName") == "a+b c");
  CHECK(form->get("Path") == "/team/");
  CHECK(*form->find("Empty") == "");
  CHECK(*form->find("Bare") == "");
  CHECK(form->find("Absent") == nullptr);
}

TEST_CASE("lists are numbered members, of texts or of things with fields") {
  const auto form = Parameters::parse(
      "Actions.member.1=a&Actions.member.2=b&Actions.member.10=no&Tags.member.1.Key=k&Tags.member.1.Value=v&"
      "Tags.member.2.Key=l&Tags.member.10.Key=no&None=");
  REQUIRE(form.has_value());
  CHECK(form->list("Actions") == std::vector<std::string>{"a", "b"});
  CHECK(form->members("Tags") == std::vector<std::string>{"Tags.member.1", "Tags.member.2"});
  CHECK(form->get("Tags.member.1.Value") == "v");
  CHECK(form->list("None").empty());
}

TEST_CASE("a list of more than nine members keeps its order") {
  std::string text;
  std::vector<std::string> expected;
  for (int i = 1; i <= 25; ++i) {
    text += "L.member." + std::to_string(i) + "=" + std::to_string(i) + "&";
    expected.push_back(std::to_string(i));
  }
  CHECK(Parameters::parse(text)->list("L") == expected);
}

TEST_CASE("forms that could be read in two ways, or are too much, are refused") {
  CHECK(Parameters::parse("a=%zz").error().code == Errc::invalid);
  CHECK(Parameters::parse("a=%ff").error().code == Errc::invalid);
  CHECK(Parameters::parse("a=%00").error().code == Errc::invalid);
  CHECK(Parameters::parse("a=1&a=1").error().code == Errc::invalid);
  std::string many;
  for (std::size_t i = 0; i <= kFormFieldsMax; ++i) many += "p" + std::to_string(i) + "=&";
  CHECK(Parameters::parse(many).error().code == Errc::too_large);
  CHECK(Parameters::parse("a=" + std::string(kFormBytesMax, 'x')).error().code == Errc::too_large);
}

}  // namespace
}  // namespace gabion::gateway::iam::api
