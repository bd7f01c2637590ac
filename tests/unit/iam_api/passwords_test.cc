// Passwords of users: set by others, changed by themselves, as the tenant wants them.
#include "common/async.h"
#include "gateway/iam/passwords.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kMayChange =
    R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:ChangePassword","Resource":"*"}})";

std::string change(const std::string& old_one, const std::string& new_one) {
  return "Action=ChangePassword&OldPassword=" + old_one + "&NewPassword=" + new_one;
}

TEST_CASE("passwords are held to what the tenant wants") {
  iam::Tenant tenant;
  const auto good = [&](const std::string& password) { return iam::check_password(tenant, "Bobby.2024", password).has_value(); };
  CHECK(good("Correct-horse"));
  CHECK(good("correct-h0rse"));
  for (const char* bad : {"Sh0rt-1", "lower and", "bobby.2024", "\xff\xfe\xfd-Correct-horse"}) CHECK_FALSE(good(bad));
  CHECK_FALSE(good(std::string(129, 'x') + "A1"));
  iam::PasswordPolicy& policy = *tenant.mutable_password_policy();
  policy.set_length_min(6);
  CHECK(good("simple"));
  policy.set_numbers(true);
  policy.set_symbols(true);
  CHECK_FALSE(good("simple1"));
  CHECK(good("simple1!"));
}

TEST_CASE("guesses that come at once are no more than five, and leave room for other tenants") {
  IamWorld world;
  std::vector<task<Result<bool>>> checks;
  for (int i = 0; i < 30; ++i) checks.push_back(world.here.passwords.check("flood", "bob", "guess", ""));
  checks.push_back(world.here.passwords.check("quiet", "bob", "guess", ""));
  const auto answers = world.run(gather(std::move(checks)));
  CHECK(std::count_if(answers.begin(), answers.end(), [](const auto& answer) { return answer.has_value(); }) == 5 + 1);
  CHECK(answers.back().has_value());
}

TEST_CASE("a login profile is made, read, changed and removed") {
  ApiWorld world;
  world.user("Bob");
  const auto call = [&](const std::string& form) { return world.call(world.root, "Action=" + form); };
  CHECK(call("GetLoginProfile&UserName=Bob").code() == "NoSuchEntity");
  CHECK(call("CreateLoginProfile&UserName=Bob&Password=short").code() == "PasswordPolicyViolation");
  const Reply made = call("CreateLoginProfile&UserName=Bob&Password=Correct-horse&PasswordResetRequired=true");
  CHECK(made.text("UserName") == "Bob");
  CHECK(made.text("PasswordResetRequired") == "true");
  CHECK(call("CreateLoginProfile&UserName=Bob&Password=Correct-horse").code() == "EntityAlreadyExists");
  CHECK(call("UpdateLoginProfile&UserName=Bob&PasswordResetRequired=false").status == 200);
  CHECK(call("GetLoginProfile&UserName=Bob").text("PasswordResetRequired") == "false");
  CHECK(call("DeleteUser&UserName=Bob").code() == "DeleteConflict");
  CHECK(call("DeleteLoginProfile&UserName=Bob").status == 200);
  CHECK(call("DeleteLoginProfile&UserName=Bob").code() == "NoSuchEntity");
  for (const auto& kept : world.trail.kept) CHECK(kept.detail.find("horse") == std::string::npos);
}

TEST_CASE("a password that an operator gives is long enough, and not replaced by who knew the one before") {
  ApiWorld world;
  world.user("Bob");
  REQUIRE(world.call(world.root, "Action=UpdateAccountPasswordPolicy&MinimumPasswordLength=30").status == 200);
  const iam::Actor root = world.IamWorld::root();
  REQUIRE(world.run(world.here.accounts.give_password(Context(), root, "Bob")).has_value());
  iam::NewPassword late;
  late.text = std::string(30, 'x');
  late.replaces = world.here.directory.tenant("default")->data().users.find("Bob")->password().changed_us();
  REQUIRE(world.run(world.here.accounts.give_password(Context(), root, "Bob")).has_value());
  CHECK_FALSE(world.run(world.here.accounts.set_password(Context(), root, "Bob", late)).has_value());
}

TEST_CASE("a user changes his own password, when he may and knows the old one, and guessing ends soon") {
  ApiWorld world;
  const Keys bob = world.user("Bob"), eve = world.user("Eve", kMayChange);
  for (const char* name : {"Bob", "Eve"}) {
    const std::string create = "Action=CreateLoginProfile&Password=Correct-horse&UserName=";
    REQUIRE(world.call(world.root, create + name).status == 200);
  }
  CHECK(world.call(bob, change("Correct-horse", "Battery-staple") + "&UserName=Eve").code() == "AccessDenied");
  CHECK(world.call(eve, change("Correct-horse", "weak")).code() == "PasswordPolicyViolation");
  CHECK(world.call(eve, change("Correct-horse", "Battery-staple")).status == 200);
  CHECK(world.call(world.root, change("Correct-horse", "Battery-staple")).code() == "NoSuchEntity");

  CHECK(world.call(world.root, "Action=GetAccountPasswordPolicy").code() == "NoSuchEntity");
  CHECK(world.call(world.root, "Action=UpdateAccountPasswordPolicy&PasswordReusePrevention=3").status == 501);
  const std::string policy = "Action=UpdateAccountPasswordPolicy&MinimumPasswordLength=10&AllowUsersToChangePassword=true";
  REQUIRE(world.call(world.root, policy).status == 200);
  CHECK(world.call(world.root, "Action=GetAccountPasswordPolicy").text("MinimumPasswordLength") == "10");
  CHECK(world.call(bob, change("Correct-horse", "Battery-staple")).status == 200);

  for (int i = 0; i < 5; ++i) CHECK(world.call(eve, change("guess", "Another-horse")).code() == "AccessDenied");
  CHECK(world.call(eve, change("Battery-staple", "Another-horse")).code() == "ServiceUnavailable");
  world.wait(5min);
  CHECK(world.call(eve, change("Battery-staple", "Another-horse")).status == 200);
  CHECK(world.call(world.root, "Action=DeleteAccountPasswordPolicy").status == 200);
}

}  // namespace
}  // namespace gabion::test
