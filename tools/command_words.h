// Reads the words of a command line against the tree of commands, before CLI11 parses it: a usual synonym becomes the verb that
// the command has, and a mistyped command or option is named with the nearest match.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace gabion::tools {

struct CommandWords {
  std::vector<std::string> words;
  std::string command;  // as far as it was understood: "gabion admin node"
  std::string mistake;  // the first unknown word, as a message; empty: there is none
};

CommandWords understand(const CLI::App& program, std::vector<std::string> words);

}  // namespace gabion::tools
