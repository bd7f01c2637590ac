#include "common/curl/library.h"

#include "common/shared_library.h"

namespace gabion::curl {
namespace {

Result<Library> load_library() {
  SharedLibrary file{"libcurl.so.4"};
  Library out;
#define GABION_CURL_FIND(name) out.name = file.find<decltype(::curl_##name)>("curl_" #name);
  GABION_CURL_FUNCTIONS(GABION_CURL_FIND)
#undef GABION_CURL_FIND
  TRY_OK(file.check("libcurl 7.88 or later", "install libcurl4"));
  if (const CURLcode code = out.global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK) {
    return Error(Errc::unavailable, std::string("libcurl cannot be initialized: ") + out.easy_strerror(code));
  }
  return out;
}

}  // namespace

Result<const Library*> library() {
  static const Result<Library> kLoaded = load_library();
  if (!kLoaded) return kLoaded.error();
  return &*kLoaded;
}

}  // namespace gabion::curl
