#include "tools/admin/confirm.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>

#include "common/typed.h"

namespace gabion::admin {

bool is_meant(const std::string& name, const std::string& confirm, std::string_view what) {
  if (!confirm.empty() || isatty(STDIN_FILENO) == 0 || isatty(STDERR_FILENO) == 0) return confirm == name;
  fmt::print(stderr, "Type {} to destroy {} permanently: ", printable(name), printable(what));
  std::fflush(stderr);
  std::string typed;
  for (int c = std::getchar(); c != '\n' && c != EOF; c = std::getchar()) typed.push_back(static_cast<char>(c));
  return typed == name;
}

int not_meant(Session& session, const std::string& name) {
  return session.not_confirmed(
      session.terminal.can_ask ? fmt::format("nothing was destroyed, as the name is {}", name) : "nothing was destroyed",
      "--confirm " + name);
}

}  // namespace gabion::admin
