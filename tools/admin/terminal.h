// Where `gabion admin` writes and asks: standard output carries data alone, everything else goes to standard error. A table of
// aligned columns on a terminal, tab-separated lines without a head otherwise.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"

namespace gabion::admin {

struct Terminal {
  std::function<void(std::string_view)> out, err;
  bool out_is_terminal = false, err_is_terminal = false;
  // Asks and waits for an answer; false also where nobody can be asked.
  std::function<bool(std::string_view question)> confirm;
  bool can_ask = false;
};

inline constexpr std::string_view kEraseLine = "\r\033[K";

// Control characters are escaped on standard error, except for kEraseLine alone, and on standard output if it is a terminal.
Terminal standard_terminal();

inline constexpr std::size_t kTableWidth = 100;
inline constexpr const char* kWideHelp = "show tables whole; otherwise they fit 100 columns at a terminal";

// Control characters in cells are escaped.
class Table {
 public:
  explicit Table(std::vector<std::string> columns) : columns_(std::move(columns)) {}
  void add(std::vector<std::string> row);
  // The columns that give way if the table is too wide, the least important first.
  void spare(std::vector<std::string> columns) { spare_ = std::move(columns); }
  std::size_t rows() const { return rows_.size(); }
  // Unless `is_wide`, no line exceeds kTableWidth: empty and spare columns are left out, then long values are shortened, and then
  // the last columns are left out. A last line says so.
  std::string aligned(bool is_wide) const;
  std::string tab_separated() const;

 private:
  std::vector<std::size_t> fitted(std::vector<std::size_t> widths) const;  // 0: the column is left out

  std::vector<std::string> columns_, spare_;
  std::vector<std::vector<std::string>> rows_;
};

// Lines of "camelCase<TAB>value" with their names as words and their values aligned. Any other text stays as it is.
std::string aligned_fields(const std::string& text);
// Columns that a terminal needs for UTF-8 text.
std::size_t width_of(std::string_view text);
// As printable() of common/typed.h, keeping tabs and the ends of lines.
std::string printable_lines(std::string_view text);
// For names that users chose. Control characters and backslashes become \xNN, so that each name is one unambiguous cell.
std::string escaped_text(std::string_view text);

}  // namespace gabion::admin
