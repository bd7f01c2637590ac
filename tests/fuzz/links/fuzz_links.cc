// Any bytes as a token, cookie, session or page token are refused or understood. Any file name becomes a portable one, and stays
// text in headers. No path keeps its token in a log.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "common/encoding.h"
#include "common/link_token_filter.h"
#include "gateway/http/exchange.h"
#include "gateway/links/codes.h"
#include "gateway/links/names.h"
#include "gateway/links/store.h"
#include "gateway/links/tokens.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::links;

void check_name(const std::string& name) {
  for (const std::string& safe : {portable_name(name), tagged_name(portable_name(name), "2")}) {
    GABION_CHECK(!safe.empty() && safe.size() <= 255 && is_valid_utf8(safe), "a portable name is a valid one");
    GABION_CHECK(safe.find_first_of("/\\:") == std::string::npos && safe != "." && safe != "..", "it is no path");
  }
  const std::string header = content_disposition(name, false);
  GABION_CHECK(gateway::http::sanitize_header_value(header) == header && std::ranges::count(header, '"') == 2,
               "a name cannot leave its header parameter");
  GABION_CHECK(preview_type(name).find("ml") == std::string_view::npos, "neither HTML nor XML is shown");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto id = id_of_token(text)) GABION_CHECK(is_link_id(*id), "a token has an id");
  GABION_CHECK(!session_end("key", text) && !session_end("key", session_cookie(text)), "a session cannot be made up");
  GABION_CHECK(text.empty() || !open_page_token("key", text), "nor can a page token");
  if (const auto entry = IndexEntry::parse(text)) GABION_CHECK(text.ends_with(entry->id), "an index page names its link");
  GABION_CHECK(normalize_code(normalize_code(text)) == normalize_code(text), "a code has one normal form");
  constexpr std::string_view kToken = "wCTZG1xtBHhMAhNobH11wu";
  const std::string path = std::string(text).append("/_s/").append(text).append("/").append(kToken);
  GABION_CHECK(!LinkTokenFilter()(path).ends_with(kToken), "a token does not reach a log");
  if (size <= 255 && is_valid_utf8(text)) check_name(std::string(text));
  return 0;
}
