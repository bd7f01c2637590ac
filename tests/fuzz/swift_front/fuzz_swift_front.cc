// Any bytes as a path, a temporary URL, a deletion list, an Accept or Host header, a Keystone document, a listing or a form.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/http/form_reader.h"
#include "gateway/http/grammar.h"
#include "gateway/swift/auth/keystone_documents.h"
#include "gateway/swift/bulk/delete_list.h"
#include "gateway/swift/bulk/report.h"
#include "gateway/swift/web/accept.h"
#include "gateway/swift/web/listing_page.h"
#include "gateway/swift/web/signature.h"
#include "gateway/swift/web/site.h"

namespace {

using namespace gabion;
using namespace gabion::gateway;
using namespace gabion::gateway::swift::front;

void check_target(std::string_view target) {
  const auto path = Path::parse(target.substr(0, target.find('?')));
  if (!path || path->container.empty()) return;
  const auto again = Path::parse(path->encode(path->container, path->object));
  GABION_CHECK(again && again->account == path->account && again->container == path->container && again->object == path->object,
               "the core gets the path whose signature was checked");
  const auto url = TempUrl::parse(Query(target.substr(target.find('?') + 1)));
  if (!url) return;
  (void)url->messages("HEAD", *path, "192.0.2.7:1", 1);
  GABION_CHECK(std::ranges::none_of(url->disposition(path->object, ""), http::is_control), "a name stays within its header");
}

void check_listing(std::string_view text) {
  ListingPage page;
  page.title = page.style_sheet = text;
  if (auto entries = parse_listing(text)) page.entries = *std::move(entries);
  GABION_CHECK(page.render().find("<script") == std::string::npos, "names stay text");
}

void check_form(ByteView input) {
  using Head = http::FormReader::Head;
  http::FormReader reader("b");
  while (!input.empty()) {
    if (!reader.at_delimiter()) {
      reader.read_content(input);
    } else if (reader.read_head(input) != Head::part) {
      return;
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  check_target(text);
  check_listing(text);
  check_form(as_bytes(text));
  if (const auto lines = split_delete_list(text)) {
    for (const std::string_view line : *lines) {
      GABION_CHECK(parse_deletion(line).container.find('/') == std::string::npos, "a container is one segment");
    }
  }
  (void)best_media_type(text, kReportTypes);
  (void)swift::parse_token_request(text);
  (void)swift::parse_validation(text);
  RealClock clock;
  Site site(clock);
  site.domains = {"swift.test"};
  (void)site.remap(text);
  return 0;
}
