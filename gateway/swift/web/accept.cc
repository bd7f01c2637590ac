#include "gateway/swift/web/accept.h"

#include <string>
#include <utility>

#include "common/text.h"

namespace gabion::gateway::swift::front {
namespace {

// In thousandths. A malformed weight counts as 0.
std::uint64_t weight_of(std::string_view range) {
  for (const std::string_view parameter : split(range, ';')) {
    std::string text = to_lower(trim(parameter));
    if (!text.starts_with("q=")) continue;
    if (text.starts_with("q=1")) return 1000;
    const auto dot = text.find('.');
    return dot == std::string::npos ? 0 : parse_u64(text.append("000").substr(dot + 1, 3)).value_or(0);
  }
  return 1000;
}

// 0 if the range does not cover the offer.
int specificity_of(std::string_view range, std::string_view offer) {
  const std::string type = to_lower(trim(range.substr(0, range.find(';'))));
  if (type == offer) return 3;
  if (type.ends_with("/*") && offer.starts_with(std::string_view(type).substr(0, type.size() - 1))) return 2;
  return type == "*/*" || type == "*" ? 1 : 0;
}

}  // namespace

std::string_view best_media_type(std::string_view accept, std::span<const std::string_view> offers) {
  const auto ranges = split(accept.empty() ? "*/*" : accept, ',');
  std::string_view best;
  std::pair<std::uint64_t, int> best_score;  // weight and specificity
  for (const std::string_view offer : offers) {
    std::pair<std::uint64_t, int> score;
    for (const std::string_view range : ranges) {
      if (const int specificity = specificity_of(range, offer); specificity > score.second)
        score = {weight_of(range), specificity};
    }
    if (score.first == 0 || score <= best_score) continue;
    best = offer;
    best_score = score;
  }
  return best;
}

}  // namespace gabion::gateway::swift::front
