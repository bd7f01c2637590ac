// The built files of the web application. They are constants of the program.
#pragma once

#include <span>
#include <string_view>

namespace gabion::gateway::console {

struct BundleFile {
  std::string_view path;  // "index.html", "assets/app-5XQ2M7KD.js"
  std::string_view content, gzipped;
};

using Bundle = std::span<const BundleFile>;

// web/CMakeLists.txt generates the definition. Only the program links it, so a change in web/ rebuilds no library and no test.
Bundle embedded_bundle();

}  // namespace gabion::gateway::console
