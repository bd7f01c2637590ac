#include "tools/completion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tools/completion_frames.h"
#include "tools/help.h"

namespace gabion::tools {
namespace {

struct Offer {
  std::string word, help;
};

// What can follow the words of `path`.
struct Offers {
  std::string path;  // "gabion admin drive"
  std::vector<Offer> verbs, flags;
  std::vector<std::string> valued;  // the flags that take a value
};

void add_flags(const CLI::App& command, bool is_inherited, Offers& offers) {
  for (const CLI::Option* option : shown_options(command)) {
    if (is_inherited && (option == command.get_help_ptr() || option == command.get_version_ptr())) continue;
    const auto add = [&](const std::string& flag) {
      offers.flags.push_back({flag, option->get_description()});
      if (option->get_items_expected_min() > 0) offers.valued.push_back(flag);
    };
    for (const std::string& name : option->get_snames()) add("-" + name);
    for (const std::string& name : option->get_lnames()) add("--" + name);
  }
  if (command.get_fallthrough() && command.get_parent() != nullptr) add_flags(*command.get_parent(), true, offers);
}

void collect_offers(const CLI::App& command, const std::string& path, std::vector<Offers>& all) {
  const auto verbs = command.get_subcommands([](const CLI::App* each) { return !each->get_name().empty(); });
  Offers offers{path, {}, {}, {}};
  for (const CLI::App* verb : verbs) offers.verbs.push_back({verb->get_name(), verb->get_description()});
  add_flags(command, false, offers);
  all.push_back(std::move(offers));
  for (const CLI::App* verb : verbs) collect_offers(*verb, path + " " + verb->get_name(), all);
}

std::string with_all_replaced(std::string text, std::string_view old, std::string_view fresh) {
  for (std::size_t at = text.find(old); at != std::string::npos; at = text.find(old, at + fresh.size())) {
    text.replace(at, old.size(), fresh);
  }
  return text;
}

std::string bare_words(const std::vector<Offer>& offers) {
  std::string out;
  for (const Offer& offer : offers) out += (out.empty() ? "" : " ") + offer.word;
  return out;
}

// Each word with the first clause of its help, quoted as both zsh and fish read it.
std::string described_words(const std::vector<Offer>& offers, char separator) {
  std::string out;
  for (const Offer& offer : offers) {
    std::string help = offer.help.substr(0, offer.help.find_first_of(";\n"));
    std::erase(help, '\\');
    out += fmt::format(" '{}{}{}'", offer.word, separator, with_all_replaced(help, "'", R"('\'')"));
  }
  return out;
}

std::string bash_case(const Offers& offers) {
  return fmt::format("    '{}') commands='{}' flags='{}' valued='{}' ;;", offers.path, bare_words(offers.verbs),
                     bare_words(offers.flags), fmt::join(offers.valued, " "));
}

std::string zsh_case(const Offers& offers) {
  return fmt::format("    '{}') verbs=({}) flags=({}) valued=({}) ;;", offers.path, described_words(offers.verbs, ':'),
                     described_words(offers.flags, ':'), fmt::join(offers.valued, " "));
}

std::string fish_case(const Offers& offers) {
  std::string words = described_words(offers.verbs, '\t') + described_words(offers.flags, '\t');
  for (const std::string& flag : offers.valued) words += " =" + flag;
  return fmt::format("        case '{}'\n            printf '%s\\n'{}", offers.path, words);
}

struct Shell {
  const char* frame;
  std::string (*case_of)(const Offers&);
};

std::string completion_script(const CLI::App& program, const Shell& shell) {
  std::vector<Offers> all;
  collect_offers(program, program.get_name(), all);
  std::string cases;
  for (const Offers& offers : all) cases += (cases.empty() ? "" : "\n") + shell.case_of(offers);
  const std::string named = with_all_replaced(shell.frame, "@PROGRAM@", program.get_name());
  return with_all_replaced(with_all_replaced(named, "@NAME@", program.get_name()), "@CASES@", cases);
}

}  // namespace

void add_completion_command(CLI::App& program, std::function<int()>& run) {
  const std::map<std::string, Shell> shells{
      {"bash", {kBashFrame, bash_case}}, {"fish", {kFishFrame, fish_case}}, {"zsh", {kZshFrame, zsh_case}}};
  std::string names;
  for (const auto& shell : shells) names += (names.empty() ? "" : ", ") + shell.first;
  const auto chosen = std::make_shared<std::string>();
  CLI::App* const command = program.add_subcommand("completion", "Print a script that completes commands and flags in a shell");
  command->add_option("SHELL", *chosen, "one of " + names)->required()->check([shells, names](const std::string& typed) {
    return shells.contains(typed) ? std::string() : fmt::format("'{}' is not one of {}", typed, names);
  });
  command->footer(
      "Examples, for the shell's start-up file:\n"
      "  source <(gabion completion bash)\n"
      "  source <(gabion completion zsh)     after compinit\n"
      "  gabion completion fish | source");
  command->callback([&program, &run, shells, chosen] {
    run = [&program, shell = shells.at(*chosen)] {
      fmt::print("{}", completion_script(program, shell));
      return 0;
    };
  });
}

}  // namespace gabion::tools
