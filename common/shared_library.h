// A shared library that is loaded at run time, so that only those who use a feature need to install it. It is never unloaded.
// Not thread-safe: fill a table of functions once, in the initializer of a static variable.
#pragma once

#include <dlfcn.h>

#include <initializer_list>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion {

class SharedLibrary {
 public:
  // Loads the first of the files that can be loaded.
  explicit SharedLibrary(std::initializer_list<const char*> files, int binding = RTLD_LAZY) {
    for (const char* const file : files) {
      handle_ = ::dlopen(file, binding | RTLD_LOCAL);
      if (handle_ != nullptr) break;
      failure_.append(failure_.empty() ? "" : "; ").append(::dlerror());
    }
    if (handle_ != nullptr) failure_.clear();
  }

  // nullptr if the library or the function is missing.
  template <class Function>
  Function* find(const char* name) {
    void* const found = handle_ == nullptr ? nullptr : ::dlsym(handle_, name);
    if (found == nullptr && failure_.empty()) failure_ = std::string("it has no ") + name;
    return reinterpret_cast<Function*>(found);
  }

  // unavailable: the library, or a function that find() was asked for, is missing.
  Result<void> check(std::string_view name, std::string_view remedy) const {
    if (failure_.empty()) return {};
    return Error(Errc::unavailable, std::string(name) + " cannot be loaded (" + std::string(remedy) + "): " + failure_);
  }

 private:
  void* handle_ = nullptr;
  std::string failure_;
};

// Declares a member that points to the library's function `name`, in a struct whose first member is `SharedLibrary file`.
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a name that is declared
#define GABION_SHARED_FUNCTION(name) decltype(&::name) name = file.find<decltype(::name)>(#name)

}  // namespace gabion
