// From JSON to the form that statements are evaluated in. Everything that AWS's grammar does not have is refused, and the text of
// a refusal begins with the place: Statement[2].Action.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <set>

#include "common/text.h"
#include "gateway/policy/policy.h"
#include "gateway/policy/statement.h"

namespace gabion::gateway::policy {
namespace {

namespace json = boost::json;

// A policy with conditions is 6 deep.
constexpr std::size_t kDepthMax = 8;
// White space is not counted, but has to be read.
constexpr std::size_t kTextBytesMax = 128 * 1024;
constexpr std::size_t kLargePolicyBytesMax = 64 * 1024;
constexpr std::string_view kVersion = "2012-10-17";
constexpr std::string_view kOldVersion = "2008-10-17";  // has no variables

std::string_view view(const json::string& text) { return {text.data(), text.size()}; }
std::string_view view(json::string_view text) { return {text.data(), text.size()}; }

Error invalid(std::string_view place, std::string_view what) {
  return Error(Errc::invalid, fmt::format("{}: {}", place, what));
}
Error at_place(std::string_view place, const Error& error) { return invalid(place, error.message); }

std::string inside(std::string_view place, std::string_view name) { return fmt::format("{}.{}", place, name); }

// What a policy is read as.
struct Rules {
  Kind kind = Kind::identity;
  bool variables = false;
};

std::size_t size_max(Kind kind) {
  switch (kind) {
    case Kind::identity: return kIdentityPolicyBytesMax;
    case Kind::resource: return kResourcePolicyBytesMax;
    case Kind::trust: break;
  }
  return kTrustPolicyBytesMax;
}

// Members of all objects in the text, which has been parsed already.
std::size_t count_written_members(std::string_view text) {
  std::size_t out = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (quoted && text[i] == '\\') ++i;
    else if (text[i] == '"') quoted = !quoted;
    else if (!quoted && text[i] == ':') ++out;
  }
  return out;
}

std::size_t count_members(const json::value& value) {
  std::size_t out = 0;
  if (const auto* object = value.if_object()) {
    out = object->size();
    for (const auto& member : *object) out += count_members(member.value());
  } else if (const auto* array = value.if_array()) {
    for (const auto& element : *array) out += count_members(element);
  }
  return out;
}

// A name that is given twice would lose what the first one says, perhaps a condition.
Result<json::value> parse_json(std::string_view text) {
  json::parse_options options;
  options.max_depth = kDepthMax;
  json::stream_parser parser({}, options);
  json::error_code error;
  const std::size_t parsed = parser.write_some(text.data(), text.size(), error);
  if (!error && parsed < text.size()) error = json::error::extra_data;
  if (!error) parser.finish(error);
  if (error) {
    const std::string_view before = text.substr(0, parsed);
    const auto line = 1 + std::count(before.begin(), before.end(), '\n');
    return Error(Errc::invalid, fmt::format("line {}: this is not valid JSON: {}", line, error.message()));
  }
  json::value out = parser.release();
  if (count_written_members(text) != count_members(out)) {
    return Error(Errc::invalid, "an element is given twice in the same object");
  }
  return out;
}

// A string, or a list of them. Numbers and booleans count as their text where `scalars`.
enum class Scalars { refuse, take };
std::optional<std::string> read_text(const json::value& value, Scalars scalars) {
  if (const auto* text = value.if_string()) return std::string(view(*text));
  if (scalars == Scalars::refuse || value.is_structured() || value.is_null()) return std::nullopt;
  return json::serialize(value);
}

Result<std::vector<std::string>> read_texts(const json::value& value, std::string_view place, Scalars scalars = Scalars::refuse) {
  std::vector<std::string> out;
  const auto* array = value.if_array();
  const auto* begin = array ? array->begin() : &value;
  const auto* end = array ? array->end() : &value + 1;
  for (const auto* element = begin; element != end; ++element) {
    auto text = read_text(*element, scalars);
    if (!text) return invalid(place, "this must be a string or a list of strings");
    out.push_back(*std::move(text));
  }
  if (out.empty()) return invalid(place, "the list is empty");
  return out;
}

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool is_action(std::string_view text) {
  if (text == "*") return true;
  const std::size_t colon = text.find(':');
  if (colon == 0 || colon == std::string_view::npos || colon + 1 == text.size()) return false;
  const auto is_word = [](char c) { return is_letter_or_digit(c) || c == '-'; };
  const std::string_view service = text.substr(0, colon);
  const std::string_view name = text.substr(colon + 1);
  return std::all_of(service.begin(), service.end(), is_word) &&
         std::all_of(name.begin(), name.end(), [&](char c) { return is_word(c) || c == '*' || c == '?'; });
}

bool is_resource(std::string_view text) {
  return text == "*" || (text.starts_with("arn:") && std::count(text.begin(), text.end(), ':') >= 5);
}

// An identity provider is the same with and without the slash that its issuer may end with. Questions have none.
std::string_view without_issuer_slash(std::string_view arn) {
  if (!arn.starts_with("arn:aws:iam:") || arn.find(":oidc-provider/") == std::string_view::npos) return arn;
  while (arn.ends_with('/')) arn.remove_suffix(1);
  return arn;
}

Result<void> read_actions(const json::value& value, std::string_view place, PatternList& out) {
  TRY(out.written, read_texts(value, place));
  for (const std::string& text : out.written) {
    if (!is_action(text)) return invalid(place, fmt::format("'{}' is not an action, as \"s3:GetObject\" is", text));
    // Lower case on both sides is cheaper than comparing without case.
    TRY(auto pattern, Pattern::compile(text, {.variables = false, .ignores_case = true}));
    out.patterns.push_back(std::move(pattern));
  }
  return {};
}

Result<void> read_resources(const json::value& value, std::string_view place, const Rules& rules, PatternList& out) {
  TRY(out.written, read_texts(value, place));
  for (const std::string& text : out.written) {
    if (!is_resource(text)) return invalid(place, fmt::format("'{}' is neither an ARN nor \"*\"", text));
    auto pattern = Pattern::compile(without_issuer_slash(text), {.variables = rules.variables});
    if (!pattern) return at_place(place, pattern.error());
    out.patterns.push_back(*std::move(pattern));
  }
  return {};
}

bool is_account(std::string_view text) {
  const auto fits = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  return text.size() >= 3 && text.size() <= 63 && std::all_of(text.begin(), text.end(), fits);
}

// An account, or the ARN of an identity. AWS takes no wildcards here but "*" for everybody.
std::optional<Principal> read_aws_principal(const std::string& text) {
  if (text == "*") return Principal{Principal::Type::everybody, {}};
  if (is_account(text)) return Principal{Principal::Type::account, text};
  const auto parts = split(text, ':');
  if (parts.size() != 6 || parts[0] != "arn" || !parts[3].empty() || !is_account(parts[4])) return std::nullopt;
  if (text.find_first_of("*?") != std::string::npos) return std::nullopt;
  const std::string_view name = parts[5];
  const bool iam = parts[2] == "iam";
  if (iam && name == "root") return Principal{Principal::Type::account, std::string(parts[4])};
  const bool known = iam ? name.starts_with("user/") || name.starts_with("role/")
                         : parts[2] == "sts" && (name.starts_with("assumed-role/") || name.starts_with("federated-user/"));
  if (!known) return std::nullopt;
  return Principal{Principal::Type::identity, text};
}

std::optional<Principal> read_principal(std::string_view type, const std::string& text) {
  if (type == "AWS") return read_aws_principal(text);
  if (text.empty()) return std::nullopt;
  if (type == "CanonicalUser") return Principal{Principal::Type::canonical_user, text};
  if (type == "Federated") return Principal{Principal::Type::federated, std::string(without_issuer_slash(text))};
  return Principal{Principal::Type::service, text};
}

Result<void> read_principals(const json::value& value, std::string_view place, Statement& out) {
  constexpr std::string_view kTypes[] = {"AWS", "CanonicalUser", "Federated", "Service"};
  if (const auto* text = value.if_string(); text && view(*text) == "*") {
    out.principals.push_back({});
    return {};
  }
  const auto* object = value.if_object();
  if (!object || object->empty()) return invalid(place, "this must be \"*\" or an object such as {\"AWS\": \"...\"}");
  for (const auto& member : *object) {
    const std::string_view type = view(member.key());
    const std::string where = inside(place, type);
    if (std::find(std::begin(kTypes), std::end(kTypes), type) == std::end(kTypes)) return invalid(where, "there is no such type");
    TRY(const auto texts, read_texts(member.value(), where));
    for (const std::string& text : texts) {
      auto principal = read_principal(type, text);
      if (!principal) return invalid(where, fmt::format("'{}' is not a principal", text));
      out.principals.push_back(*std::move(principal));
    }
  }
  return {};
}

Result<void> read_conditions(const json::value& value, std::string_view place, const Rules& rules, Statement& out) {
  const auto* operators = value.if_object();
  if (!operators) return invalid(place, "this must be an object");
  for (const auto& [name, keys] : *operators) {
    const std::string where = inside(place, view(name));
    if (!keys.is_object()) return invalid(where, "this must be an object of condition keys");
    for (const auto& [key, values] : keys.get_object()) {
      const std::string key_place = inside(where, view(key));
      TRY(const auto texts, read_texts(values, key_place, Scalars::take));
      auto condition = Condition::compile(view(name), view(key), texts, rules.variables);
      if (!condition) return at_place(key_place, condition.error());
      out.conditions.push_back(*std::move(condition));
    }
  }
  return {};
}

// One of an element and its opposite, such as Action and NotAction.
struct Chosen {
  const json::value* value = nullptr;
  bool inverted = false;
  std::string place;
};
Result<Chosen> choose(const json::object& statement, std::string_view place, std::string_view name) {
  const std::string opposite = fmt::format("Not{}", name);
  const json::value* plain = statement.if_contains(json::string_view(name.data(), name.size()));
  const json::value* inverted = statement.if_contains(opposite);
  if (plain && inverted) return invalid(place, fmt::format("{} and {} exclude each other", name, opposite));
  Chosen out;
  out.value = plain ? plain : inverted;
  out.inverted = inverted != nullptr;
  out.place = inside(place, plain ? name : std::string_view(opposite));
  return out;
}

Result<void> check_elements(const json::object& object, std::string_view place, std::initializer_list<std::string_view> known) {
  for (const auto& member : object) {
    const std::string_view name = view(member.key());
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    return invalid(place, fmt::format("there is no element '{}'", name));
  }
  return {};
}

Result<bool> read_effect(const json::object& statement, std::string_view place) {
  const json::value* effect = statement.if_contains("Effect");
  if (!effect) return invalid(place, "Effect is missing");
  const auto text = read_text(*effect, Scalars::refuse);
  if (!text || (*text != "Allow" && *text != "Deny")) {
    return invalid(inside(place, "Effect"), "this must be \"Allow\" or \"Deny\"");
  }
  return *text == "Deny";
}

Result<Statement> read_statement(const json::value& value, std::string_view place, const Rules& rules) {
  const auto* object = value.if_object();
  if (!object) return invalid(place, "this must be an object");
  TRY_OK(check_elements(*object, place, {"Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource",
                                         "NotResource", "Condition"}));
  Statement out;
  TRY(out.denies, read_effect(*object, place));

  TRY(const Chosen actions, choose(*object, place, "Action"));
  if (!actions.value) return invalid(place, "Action is missing");
  out.actions.inverted = actions.inverted;
  TRY_OK(read_actions(*actions.value, actions.place, out.actions));

  TRY(const Chosen resources, choose(*object, place, "Resource"));
  if (rules.kind == Kind::trust && resources.value) return invalid(resources.place,
      "not allowed in a trust policy, which applies only to its role");
  if (rules.kind != Kind::trust && !resources.value) return invalid(place, "Resource is missing");
  out.resources.inverted = resources.inverted;
  if (resources.value) TRY_OK(read_resources(*resources.value, resources.place, rules, out.resources));

  TRY(const Chosen principals, choose(*object, place, "Principal"));
  if (rules.kind == Kind::identity && principals.value) {
    return invalid(principals.place, "not allowed in an identity-based policy");
  }
  if (rules.kind != Kind::identity && !principals.value) return invalid(place, "Principal is missing");
  out.principals_inverted = principals.inverted;
  if (principals.value) TRY_OK(read_principals(*principals.value, principals.place, out));
  if (principals.inverted && !out.denies) return invalid(principals.place, "this can be used only with Deny");

  if (const json::value* conditions = object->if_contains("Condition")) {
    TRY_OK(read_conditions(*conditions, inside(place, "Condition"), rules, out));
  }
  return out;
}

Result<void> check_sid(const json::value& statement, std::string_view place, Kind kind, std::set<std::string>& seen) {
  const json::value* sid = statement.is_object() ? statement.get_object().if_contains("Sid") : nullptr;
  if (!sid) return {};
  const auto text = read_text(*sid, Scalars::refuse);
  if (!text || (kind != Kind::resource && !std::all_of(text->begin(), text->end(), is_letter_or_digit))) {
    return invalid(inside(place, "Sid"), "this must be a string of letters and digits");
  }
  if (kind == Kind::resource || text->empty() || seen.insert(*text).second) return {};
  return invalid(inside(place, "Sid"), fmt::format("'{}' is used twice", *text));
}

// Whether its variables are variables. A policy without a version is of the old one.
Result<bool> has_variables(const json::object& policy) {
  const json::value* version = policy.if_contains("Version");
  if (!version) return false;
  const auto text = read_text(*version, Scalars::refuse);
  if (text && *text == kVersion) return true;
  if (text && *text == kOldVersion) return false;
  return invalid("Version", fmt::format("this must be \"{}\" or \"{}\"", kVersion, kOldVersion));
}

Result<std::shared_ptr<const Policy>> read_policy(const json::value& document, Kind kind) {
  const auto* object = document.if_object();
  if (!object) return Error(Errc::invalid, "a policy is a JSON object");
  TRY_OK(check_elements(*object, "the policy", {"Version", "Id", "Statement"}));
  Rules rules;
  rules.kind = kind;
  TRY(rules.variables, has_variables(*object));
  if (const json::value* id = object->if_contains("Id"); id && !id->is_string()) return invalid("Id", "this must be a string");
  const json::value* list = object->if_contains("Statement");
  if (!list) return Error(Errc::invalid, "Statement is missing");

  std::vector<Statement> out;
  std::set<std::string> sids;
  const auto add = [&](const json::value& value, std::string_view place) -> Result<void> {
    TRY_OK(check_sid(value, place, kind, sids));
    TRY(auto statement, read_statement(value, place, rules));
    out.push_back(std::move(statement));
    return {};
  };
  if (!list->is_array()) TRY_OK(add(*list, "Statement"));
  else for (const json::value& value : list->get_array()) TRY_OK(add(value, fmt::format("Statement[{}]", out.size())));
  if (out.empty()) return Error(Errc::invalid, "Statement is empty");
  return std::make_shared<const Policy>(std::move(out));
}

Result<void> check_size(std::string_view text, std::size_t most) {
  const auto is_space = [](char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; };
  if (text.size() <= kTextBytesMax) {
    const auto spaces = static_cast<std::size_t>(std::count_if(text.begin(), text.end(), is_space));
    if (text.size() - spaces <= most) return {};
  }
  return Error(Errc::too_large, fmt::format("the policy is larger than {} bytes", most));
}

// A second spelling of a name stays, and is refused as an unknown element.
void respell(json::object& object, std::initializer_list<std::string_view> names) {
  json::object out;
  for (const auto& [written, value] : object) {
    std::string_view name = view(written);
    for (const std::string_view known : names) {
      if (equals_ignoring_case(known, name) && !object.contains(known) && !out.contains(known)) name = known;
    }
    out[name] = value;
  }
  object = std::move(out);
}

void standardize_statement(json::value& value, Kind kind, std::set<std::string>& sids) {
  json::object* const statement = value.if_object();
  if (statement == nullptr) return;
  respell(*statement, {"Sid", "Effect", "Principal", "Action", "NotAction", "Resource", "NotResource", "Condition"});
  for (const std::string_view name : {"Action", "NotAction", "Resource", "NotResource"}) {
    const json::value* const list = statement->if_contains(name);
    if (list != nullptr && *list == json::array()) statement->erase(name);
  }
  json::value* const sid = statement->if_contains("Sid");
  if (kind == Kind::resource || sid == nullptr || !sid->is_string()) return;
  std::string text(view(sid->get_string()));
  std::erase_if(text, [](char c) { return !is_letter_or_digit(c); });
  *sid = sids.insert(text).second ? text : std::string();
}

}  // namespace

Result<std::shared_ptr<const Policy>> parse(std::string_view text, Kind kind) {
  TRY_OK(check_size(text, size_max(kind)));
  TRY(const json::value document, parse_json(text));
  return read_policy(document, kind);
}

Result<std::shared_ptr<const Policy>> parse_large(std::string_view text) {
  TRY_OK(check_size(text, kLargePolicyBytesMax));
  TRY(const json::value document, parse_json(text));
  return read_policy(document, Kind::identity);
}

std::string standard_form(std::string_view text, Kind kind) {
  if (!check_size(text, size_max(kind))) return std::string(text);
  auto document = parse_json(text);
  if (!document || !document->is_object() || read_policy(*document, kind)) return std::string(text);
  respell(document->get_object(), {"Version", "Id", "Statement"});
  json::value& list = document->get_object()["Statement"];
  std::set<std::string> sids;
  for (json::value& statement : list.is_array() ? std::span<json::value>(list.get_array()) : std::span(&list, 1)) {
    standardize_statement(statement, kind, sids);
  }
  return read_policy(*document, kind) ? json::serialize(*document) : std::string(text);
}

}  // namespace gabion::gateway::policy
