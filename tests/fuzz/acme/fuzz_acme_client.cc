// The ACME client gets lines of the input as answers, one after the other, from the first again when they are used up: whatever a
// server says, it comes to an end, with an error.
#include <cstdint>
#include <string>
#include <vector>

#include "common/check.h"
#include "common/pki/authority.h"
#include "common/text.h"
#include "server/tls/acme/client.h"

namespace {

using namespace gabion;
using namespace gabion::serve::acme;

class Lines final : public Transport {
 public:
  explicit Lines(std::string_view input) : lines_(split(input, '\n')) {}
  Result<Answer> ask(std::string_view, const std::string&, const std::string&) override {
    GABION_CHECK(++asked_ < 10'000, "it asks for ever");
    const std::string_view line = lines_[next_++ % lines_.size()];
    Answer answer;
    answer.status = line.ends_with(' ') ? 400 : 200;
    answer.nonce = "n";
    answer.location = "/l";
    answer.body = line;
    return answer;
  }

 private:
  const std::vector<std::string_view> lines_;
  std::size_t next_ = 0;
  int asked_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::string key = pki::make_key();
  static const pki::AccountKey account = *pki::AccountKey::load(key);
  static const std::string chain = [] {
    RealClock clock;
    SeededRng rng(1);
    const auto authority = pki::Authority::create(ClusterId{{1}}, clock, rng);
    return *authority.issue(*pki::make_request(key), NodeId{1}, clock, rng);
  }();
  Lines lines(std::string_view(reinterpret_cast<const char*>(data), size));
  Challenges challenges;
  Wish wish;
  wish.hosts = {"a.example"};
  AcmeClient::History history;
  history.replaced = chain;
  if (size % 2 == 0) history.order = "/l";
  AcmeClient client(lines, account, challenges, [](Duration) { return true; });
  GABION_CHECK(client.obtain(wish, key, history).has_error(), "a certificate out of nothing");
  const auto advice = ask_advice(lines, wish, chain);
  GABION_CHECK(!advice || !*advice || (*advice)->start < (*advice)->end, "an empty renewal window");
  return 0;
}
