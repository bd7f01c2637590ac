// bin/NAME of the portable archive. It is linked statically, and runs libexec/NAME with the archive's loader and libraries. It
// does not set LD_LIBRARY_PATH, which the system's helper programs would inherit.
#include <sys/auxv.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "common/system_cas.h"

namespace {

int cannot_run(const char* path) {
  constexpr int kUnavailable = 69;
  std::fprintf(stderr,
               "cannot run %s: %s. Keep the archive's folders together, and link to its programs instead of copying them.\n",
               path, std::strerror(errno));
  return kUnavailable;
}

}  // namespace

int main(int count, char** given) {
  // Unlike /proc/self/exe, this also works in a root without /proc.
  const auto* const called = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));  // NOLINT(performance-no-int-to-ptr)
  std::array<char, PATH_MAX> resolved{};
  if (count < 1 || ::realpath(called, resolved.data()) == nullptr) return cannot_run(called);
  const std::string self = resolved.data();
  const std::size_t slash = self.rfind('/');
  const std::string top = self.substr(0, self.rfind('/', slash - 1));
  // A link to the loader, so that the process has the program's name.
  const std::string loader = top + "/lib" + self.substr(slash);
  const std::string program = top + "/libexec" + self.substr(slash);

  ::setenv("SSL_CERT_FILE", gabion::system_ca_file(), 0);
  // The loader would split the folder's real path at a colon.
  std::vector<const char*> arguments = {given[0], "--library-path", "$ORIGIN/../lib", program.c_str()};
  arguments.insert(arguments.end(), given + 1, given + count + 1);
  ::execv(loader.c_str(), const_cast<char* const*>(arguments.data()));
  return cannot_run(loader.c_str());
}
