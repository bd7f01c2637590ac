#include "common/curl/library.h"

#include <dlfcn.h>
#include <fmt/format.h>

namespace gabion::curl {
namespace {

Error not_loaded(std::string_view cause) {
  return {Errc::unavailable, fmt::format("libcurl 7.88 or later cannot be loaded (install libcurl4): {}", cause)};
}

Result<Library> load_library() {
  void* const handle = ::dlopen("libcurl.so.4", RTLD_LAZY | RTLD_LOCAL);
  if (handle == nullptr) return not_loaded(::dlerror());
  Library out;
#define GABION_CURL_FIND(name)                                                     \
  out.name = reinterpret_cast<decltype(out.name)>(::dlsym(handle, "curl_" #name)); \
  if (out.name == nullptr) return not_loaded("it has no curl_" #name);
  GABION_CURL_FUNCTIONS(GABION_CURL_FIND)
#undef GABION_CURL_FIND
  if (const CURLcode code = out.global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK) return not_loaded(out.easy_strerror(code));
  return out;
}

}  // namespace

Result<const Library*> library() {
  static const Result<Library> kLoaded = load_library();
  if (!kLoaded) return kLoaded.error();
  return &*kLoaded;
}

}  // namespace gabion::curl
