// No name, URL or peer of an edge adds syntax to its nginx configuration. The input is those settings, separated by '|'.
#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/check.h"
#include "common/text.h"
#include "server/edges/nginx_file.h"

namespace gabion::test {
namespace {

// The characters that nginx gives a meaning, without those of the lines that list peers.
std::string nginx_syntax(std::string_view file) {
  std::string out;
  for (const std::string_view line : split(file, '\n')) {
    std::string syntax(line);
    std::erase_if(syntax, [](char c) { return std::string_view(" \t\r;{}#$\"'\\").find(c) == std::string_view::npos; });
    const bool lists_peer = syntax == "     ;" && (line.starts_with("    server ") || line.starts_with("    allow "));
    if (!lists_peer) out += syntax + '\n';
  }
  return out;
}

void check_edge_settings(std::string_view text) {
  const auto fields = split(text, '|');
  if (fields.size() < 3) return;
  serve::EdgeRecord edge;
  edge.set_keep_seconds(1);
  edge.set_cache_bytes(GiB);
  serve::EdgeRecord plain = edge;
  edge.set_name(std::string(fields[0]));
  edge.set_origin(std::string(fields[1]));
  edge.set_url(std::string(fields[2]));
  for (std::size_t i = 3; i < fields.size(); ++i) edge.add_peers(std::string(fields[i]));
  const auto file = serve::nginx_file(edge);
  if (!file) return;
  plain.set_name("a");
  plain.set_origin("http://a");
  plain.set_url(to_lower(edge.url()).starts_with("https") ? "https://a" : "http://a");
  for (int i = 1; i <= 2 && !edge.peers().empty(); ++i) plain.add_peers(fmt::format("192.0.2.{}", i));
  GABION_CHECK(nginx_syntax(*file) == nginx_syntax(*serve::nginx_file(plain)), "settings are only words");
}

}  // namespace
}  // namespace gabion::test

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gabion::test::check_edge_settings({reinterpret_cast<const char*>(data), size});
  return 0;
}
