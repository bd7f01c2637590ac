// Preloaded, this hides the cryptography extension, which a Raspberry Pi 4 lacks and every processor of qemu has.
#include <dlfcn.h>
#include <sys/auxv.h>

#if defined(__aarch64__)
extern "C" unsigned long getauxval(unsigned long type) noexcept {
  const unsigned long value = reinterpret_cast<decltype(&getauxval)>(::dlsym(RTLD_NEXT, "getauxval"))(type);
  return type == AT_HWCAP ? value & ~(HWCAP_AES | HWCAP_PMULL | HWCAP_SHA1 | HWCAP_SHA2) : value;
}
#endif
