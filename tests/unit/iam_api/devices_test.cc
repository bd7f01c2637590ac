// Second factors: introduced by two codes, shown for a session, and not to be guessed.
#include "common/encoding.h"
#include "gateway/iam_api/totp.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;

// The seed as an app reads it.
std::string base32_decode(std::string_view text) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string out;
  std::uint32_t buffer = 0;
  int bits = 0;
  for (const char c : text) {
    buffer = buffer << 5 | static_cast<std::uint32_t>(kAlphabet.find(c));
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    out.push_back(static_cast<char>(buffer >> bits));
  }
  return out;
}

struct DevicesWorld : ApiWorld {
  DevicesWorld() {
    bob = user("Bob");
    const Reply made = call(root, "Action=CreateVirtualMFADevice&VirtualMFADeviceName=phone");
    seed = base32_decode(*base64_decode(made.text("Base32StringSeed")));
  }
  std::string code() { return api::totp_code(seed, api::totp_step(world.clock().wall())); }
  std::string code_before() { return api::totp_code(seed, api::totp_step(world.clock().wall()) - 1); }
  Reply enable() {
    return call(root, "Action=EnableMFADevice&UserName=Bob&SerialNumber=" + serial + "&AuthenticationCode1=" + code_before() +
                          "&AuthenticationCode2=" + code());
  }
  Reply session(const std::string& shown) {
    return call(bob, "Action=GetSessionToken&SerialNumber=" + serial + "&TokenCode=" + shown);
  }
  Keys bob;
  std::string seed;
  const std::string serial = "arn:aws:iam::default:mfa/phone";
};

TEST_CASE("a device is somebody's once it has shown two codes") {
  DevicesWorld world;
  CHECK(world.session(world.code()).code() == "AccessDenied");
  CHECK(world.call(world.root, "Action=EnableMFADevice&UserName=Bob&AuthenticationCode1=000000&AuthenticationCode2=000000"
                               "&SerialNumber=" + world.serial).code() == "InvalidAuthenticationCode");
  CHECK(world.enable().status == 200);
  CHECK(world.call(world.root, "Action=ListMFADevices&UserName=Bob").text("SerialNumber") == world.serial);
  CHECK(world.call(world.root, "Action=ListVirtualMFADevices&AssignmentStatus=Assigned").text("UserName") == "Bob");
  CHECK(world.call(world.root, "Action=DeleteVirtualMFADevice&SerialNumber=" + world.serial).code() == "DeleteConflict");
  CHECK(world.call(world.root, "Action=DeactivateMFADevice&UserName=Bob&SerialNumber=" + world.serial).status == 200);
  CHECK(world.call(world.root, "Action=DeleteVirtualMFADevice&SerialNumber=" + world.serial).status == 200);
}

TEST_CASE("a code makes a session with a second factor, once") {
  DevicesWorld world;
  REQUIRE(world.enable().status == 200);
  CHECK(world.session(world.code()).code() == "AccessDenied");  // that code has introduced the device
  world.wait(30s);
  const std::string code = world.code();
  const Reply granted = world.session(code);
  REQUIRE(granted.status == 200);
  const Keys keys = granted.keys();
  CHECK(world.sessions.find(keys.access_key, keys.token)->identity->mfa_us.has_value());
  CHECK(world.session(code).code() == "AccessDenied");
  const Keys eve = world.user("Eve");
  world.wait(30s);
  CHECK(world.call(eve, "Action=GetSessionToken&SerialNumber=" + world.serial + "&TokenCode=" + world.code()).code() ==
        "AccessDenied");
}

TEST_CASE("whoever guesses has to wait") {
  DevicesWorld world;
  REQUIRE(world.enable().status == 200);
  world.wait(60s);
  for (int i = 0; i < 5; ++i) CHECK(world.session("00000").code() == "AccessDenied");
  CHECK(world.session(world.code()).code() == "AccessDenied");
  world.wait(300s);
  CHECK(world.session(world.code()).status == 200);
}

}  // namespace
}  // namespace gabion::test
