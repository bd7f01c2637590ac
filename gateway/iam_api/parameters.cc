#include "gateway/iam_api/parameters.h"

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::iam::api {

Result<Parameters> Parameters::parse(std::string_view form) {
  if (form.size() > kFormBytesMax) return Error(Errc::too_large, "the request is too long");
  Parameters out;
  for (const std::string_view field : split(form, '&')) {
    if (field.empty()) continue;
    if (out.fields_.size() == kFormFieldsMax) return Error(Errc::too_large, "the request has too many parameters");
    const auto equals = field.find('=');
    const auto name = percent_decode(field.substr(0, equals), Plus::space);
    const auto value = percent_decode(equals == std::string_view::npos ? "" : field.substr(equals + 1), Plus::space);
    if (!name || !value || !is_valid_utf8(*name) || !is_valid_utf8(*value) || value->find('\0') != std::string::npos) {
      return Error(Errc::invalid, "the request is not a well-formed form");
    }
    // Two readers of one request must not see two things.
    if (!out.fields_.emplace(*name, *value).second) return Error(Errc::invalid, "a parameter is given twice");
  }
  return out;
}

const std::string* Parameters::find(std::string_view name) const {
  const auto found = fields_.find(name);
  return found == fields_.end() ? nullptr : &found->second;
}

std::string Parameters::get(std::string_view name) const {
  const std::string* value = find(name);
  return value ? *value : std::string();
}

std::vector<std::string> Parameters::members(std::string_view list) const {
  std::vector<std::string> out;
  for (;;) {
    std::string name = std::string(list).append(".member.").append(std::to_string(out.size() + 1));
    const auto field = fields_.lower_bound(name + ".");
    const bool has_fields = field != fields_.end() && field->first.starts_with(name + ".");
    if (!has_fields && !fields_.contains(name)) return out;
    out.push_back(std::move(name));
  }
}

std::vector<std::string> Parameters::list(std::string_view name) const {
  std::vector<std::string> out;
  for (const std::string& member : members(name)) out.push_back(get(member));
  return out;
}

}  // namespace gabion::gateway::iam::api
