// Pages of the documentation have tables that are written from the code. GABION_WRITE_DOCS=1 writes them.
#pragma once

#include <catch2/catch_test_macros.hpp>
#include <cstdlib>
#include <fstream>
#include <sstream>

namespace gabion::test {

inline void check_generated(const char* path, const std::string& table) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  std::string page = text.str();
  const std::string begin = "<!-- generated: begin -->\n";
  const auto from = page.find(begin) + begin.size();
  const auto to = page.find("<!-- generated: end -->");
  REQUIRE(from != std::string::npos + begin.size());
  REQUIRE(to != std::string::npos);
  if (std::getenv("GABION_WRITE_DOCS") != nullptr) std::ofstream(path) << page.replace(from, to - from, table);
  else CHECK(page.substr(from, to - from) == table);
}

}  // namespace gabion::test
