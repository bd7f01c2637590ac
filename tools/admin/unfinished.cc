#include "tools/admin/unfinished.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::admin {

void note_unfinished(Session& session, std::vector<UnfinishedBytes> places) {
  constexpr std::size_t kPlacesNamedMax = 10;
  std::erase_if(places, [](const UnfinishedBytes& each) { return each.bytes.value_or(0) == 0; });
  if (places.empty() || session.options.json) return;
  std::ranges::stable_sort(places, std::greater<>(), &UnfinishedBytes::bytes);
  std::string text = "Unfinished uploads take:\n";
  for (std::size_t i = 0; i < std::min(places.size(), kPlacesNamedMax); ++i) {
    text += fmt::format("  {} in {}\n", session.size(places[i].bytes.value_or(0)), escaped_text(places[i].place));
  }
  if (places.size() > kPlacesNamedMax)
    text += fmt::format("  and less in {} more; see --json\n", places.size() - kPlacesNamedMax);
  session.note(text + "To remove those of a tenant, run: gabion admin bucket abort-uploads [--tenant TENANT]\n");
}

}  // namespace gabion::admin
