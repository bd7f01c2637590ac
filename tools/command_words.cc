#include "tools/command_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "common/text.h"
#include "common/typed.h"

namespace gabion::tools {
namespace {

// Each word of `same` stands for the others, and for `otherwise` where a command has none of them.
struct Synonyms {
  std::string_view same, otherwise;
};
constexpr std::array kSynonyms = {
    Synonyms{"ls list", "status"},
    Synonyms{"create add new", "set"},
    Synonyms{"rm delete remove del", "revoke"},
    Synonyms{"show get stat status info describe", ""},
};

// With an empty name it is a group of options.
std::vector<const CLI::App*> children_of(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App*) { return true; });
}

std::vector<std::string> verbs_of(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::App* child : children_of(command)) {
    if (!child->get_name().empty()) names.push_back(child->get_name());
  }
  return names;
}

std::vector<std::string> meanings_of(const std::string& word, const std::vector<std::string>& verbs) {
  if (std::ranges::count(verbs, word) != 0) return {word};
  std::vector<std::string> meanings;
  for (const Synonyms& synonyms : kSynonyms) {
    const auto same = split(synonyms.same, ' ');
    if (std::ranges::count(same, word) == 0) continue;
    for (const std::string& verb : verbs) {
      if (std::ranges::count(same, verb) != 0) meanings.push_back(verb);
    }
    if (meanings.empty() && std::ranges::count(verbs, synonyms.otherwise) != 0) meanings.emplace_back(synonyms.otherwise);
  }
  return meanings;
}

// Also among the synonyms, and one level down: `gabion status` is `gabion admin status`.
std::string nearest_verb(const CLI::App& command, const std::string& word) {
  const std::vector<std::string> verbs = verbs_of(command);
  std::vector<std::string> known = verbs;
  for (const Synonyms& synonyms : kSynonyms) {
    for (const std::string_view each : split(synonyms.same, ' ')) {
      if (meanings_of(std::string(each), verbs).size() == 1) known.emplace_back(each);
    }
  }
  if (std::string nearest = nearest_word(word, known); !nearest.empty()) return nearest;
  std::vector<std::string> below;
  for (const CLI::App* child : children_of(command)) {
    if (std::ranges::count(verbs_of(*child), word) != 0) below.push_back(child->get_name() + " " + word);
  }
  return below.size() == 1 ? below.front() : std::string();
}

void add_option_names(const CLI::App& command, std::vector<std::string>& names) {
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back(name);
  }
  for (const CLI::App* child : children_of(command)) {
    if (child->get_name().empty()) add_option_names(*child, names);
  }
}

// The command whose options also count behind this one; nullptr: there is none.
const CLI::App* outer_of(const CLI::App& command) { return command.get_fallthrough() ? command.get_parent() : nullptr; }

const CLI::Option* option_named(const CLI::App& command, const std::string& name) {
  const CLI::Option* option = command.get_option_no_throw(name);
  return option != nullptr || outer_of(command) == nullptr ? option : option_named(*outer_of(command), name);
}

std::string unknown_option(const CLI::App& command, const std::string& name) {
  std::vector<std::string> names;
  for (const CLI::App* each = &command; each != nullptr; each = outer_of(*each)) add_option_names(*each, names);
  const std::string nearest = nearest_word(name.substr(std::min(name.size(), name.find_first_not_of('-'))), names);
  return fmt::format("unknown option '{}'{}", name, nearest.empty() ? "" : "; did you mean '--" + nearest + "'?");
}

std::string unknown_verb(const CLI::App& command, const std::string& word, const std::vector<std::string>& meanings) {
  if (!meanings.empty()) return fmt::format("'{}' is ambiguous here; use '{}'", word, fmt::join(meanings, "' or '"));
  const std::string nearest = nearest_verb(command, word);
  if (!nearest.empty()) return fmt::format("unknown command '{}'; did you mean '{}'?", word, nearest);
  return fmt::format("unknown command '{}'; the commands are: {}", word, fmt::join(verbs_of(command), ", "));
}

bool is_option(const std::string& word) { return word.size() > 1 && word[0] == '-' && (word[1] < '0' || word[1] > '9'); }

}  // namespace

CommandWords understand(const CLI::App& program, std::vector<std::string> words) {
  CommandWords out;
  out.command = program.get_name();
  const CLI::App* command = &program;
  for (std::size_t i = 0; i < words.size() && words[i] != "--"; ++i) {
    const std::string word = words[i];
    const std::vector<std::string> verbs = verbs_of(*command);
    if (is_option(word)) {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* option = option_named(*command, name);
      if (option == nullptr && out.mistake.empty()) out.mistake = unknown_option(*command, name);
      if (option != nullptr && name == word && option->get_items_expected_min() > 0) ++i;
    } else if (!verbs.empty() && word == "help") {
      words.erase(words.begin() + static_cast<std::ptrdiff_t>(i--));
      words.emplace_back("--help");
    } else if (!verbs.empty()) {
      const std::vector<std::string> meanings = meanings_of(word, verbs);
      if (meanings.size() != 1) {
        if (out.mistake.empty()) out.mistake = unknown_verb(*command, word, meanings);
        break;
      }
      words[i] = meanings.front();
      command = command->get_subcommand(words[i]);
      out.command += " " + words[i];
    }
  }
  out.words = std::move(words);
  return out;
}

}  // namespace gabion::tools
