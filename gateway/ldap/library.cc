#include "gateway/ldap/library.h"

#include <dlfcn.h>
#include <fmt/format.h>

namespace gabion::gateway::ldap {
namespace {

Error not_loaded(std::string_view cause) {
  return {Errc::unavailable, fmt::format("libldap cannot be loaded (install libldap2 or libldap-2.5-0, and restart): {}", cause)};
}

Result<Library> load_library() {
  void* handle = ::dlopen("libldap.so.2", RTLD_LAZY | RTLD_LOCAL);
  if (handle == nullptr) handle = ::dlopen("libldap-2.5.so.0", RTLD_LAZY | RTLD_LOCAL);
  if (handle == nullptr) return not_loaded(::dlerror());
  Library out;
#define GABION_LDAP_FIND(name)                                             \
  out.name = reinterpret_cast<decltype(out.name)>(::dlsym(handle, #name)); \
  if (out.name == nullptr) return not_loaded("it has no " #name);
  GABION_LDAP_FUNCTIONS(GABION_LDAP_FIND)
#undef GABION_LDAP_FIND
  // The first call initializes the library, and must not run beside another.
  int version = 0;
  out.ldap_get_option(nullptr, LDAP_OPT_PROTOCOL_VERSION, &version);
  return out;
}

}  // namespace

Result<const Library*> library() {
  static const Result<Library> kLoaded = load_library();
  if (!kLoaded) return kLoaded.error();
  return &*kLoaded;
}

}  // namespace gabion::gateway::ldap
