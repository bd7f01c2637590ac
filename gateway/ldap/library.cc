#include "gateway/ldap/library.h"

namespace gabion::gateway::ldap {
namespace {

Result<Library> load_library() {
  Library out;
  TRY_OK(out.file.check("libldap", "install libldap2 or libldap-2.5-0, and restart"));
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
