#include "tools/admin/terminal.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdio>

#include "common/check.h"
#include "common/text.h"
#include "common/typed.h"

namespace gabion::admin {
namespace {

constexpr std::size_t kColumnGap = 2;
constexpr std::size_t kShortenedWidthMin = 24;  // a time or an access key stays whole

std::size_t line_width(const std::vector<std::size_t>& widths, std::size_t each_at_most = std::string::npos) {
  std::size_t sum = 0;
  for (const std::size_t width : widths) sum += width == 0 ? 0 : std::min(width, each_at_most) + kColumnGap;
  return sum - std::min(sum, kColumnGap);
}

bool continues_character(char byte) { return (static_cast<unsigned char>(byte) & 0xC0) == 0x80; }

// Of the character that `text` begins with. East Asian scripts and emoji take two columns.
std::size_t character_width(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> kWide[] = {{"\u1100", "\u1160"}, {"\u2E80", "\uA4D0"},
                                                                     {"\uAC00", "\uD7A4"}, {"\uF900", "\uFB00"},
                                                                     {"\uFF01", "\uFF61"}, {"\U0001F300", "\U00040000"}};
  return std::ranges::any_of(kWide, [text](const auto& range) { return text >= range.first && text < range.second; }) ? 2 : 1;
}

// Paths and names differ at either end, so the middle goes.
std::string shortened(std::string_view text, std::size_t width) {
  if (width_of(text) <= width) return std::string(text);
  std::size_t head = 0, tail = text.size(), used = 1;
  for (; continues_character(text[head]) || used + character_width(text.substr(head)) <= width / 2 + 1; ++head) {
    if (!continues_character(text[head])) used += character_width(text.substr(head));
  }
  for (std::size_t at = tail; at-- > head;) {
    if (continues_character(text[at])) continue;
    used += character_width(text.substr(at));
    if (used > width) break;
    tail = at;
  }
  return fmt::format("{}…{}", text.substr(0, head), text.substr(tail));
}

bool has_person() { return isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0; }

bool ask(std::string_view question) {
  if (!has_person()) return false;
  fmt::print(stderr, "{} [y/N] ", printable(question));
  std::fflush(stderr);
  const int first = std::getchar();
  for (int c = first; c != '\n' && c != EOF;) c = std::getchar();
  return first == 'y' || first == 'Y';
}

}  // namespace

Terminal standard_terminal() {
  Terminal terminal;
  terminal.out = [](std::string_view text) {
    fmt::print("{}", isatty(STDOUT_FILENO) != 0 ? printable_lines(text) : text);
    std::fflush(stdout);
  };
  terminal.err = [](std::string_view text) { fmt::print(stderr, "{}", text == kEraseLine ? text : printable_lines(text)); };
  terminal.out_is_terminal = isatty(STDOUT_FILENO) != 0;
  terminal.err_is_terminal = isatty(STDERR_FILENO) != 0;
  terminal.confirm = ask;
  terminal.can_ask = has_person();
  return terminal;
}

std::size_t width_of(std::string_view text) {
  std::size_t width = 0;
  for (std::size_t at = 0; at < text.size(); ++at) width += continues_character(text[at]) ? 0 : character_width(text.substr(at));
  return width;
}

std::string aligned_fields(const std::string& text) {
  if (!text.ends_with('\n')) return text;
  std::vector<std::pair<std::string, std::string_view>> fields;
  std::size_t widest = 0;
  for (const std::string_view line : split(std::string_view(text).substr(0, text.size() - 1), '\n')) {
    const std::size_t tab = line.find('\t');
    if (tab == 0 || tab == std::string_view::npos) return text;
    std::string name;
    for (const char c : line.substr(0, tab)) {
      const auto letter = static_cast<unsigned char>(c);
      if (std::isalnum(letter) == 0) return text;
      if (std::isupper(letter) != 0) name += ' ';
      name += static_cast<char>(std::tolower(letter));
    }
    widest = std::max(widest, name.size());
    fields.emplace_back(std::move(name), line.substr(tab + 1));
  }
  std::string out;
  for (const auto& [name, value] : fields) {
    out += fmt::format("{:<{}}{}\n", name, widest + kColumnGap, value.empty() ? "-" : value);
  }
  return out;
}

std::string printable_lines(std::string_view text) {
  std::string out;
  for (std::size_t end = text.find("\r\n"); end != std::string_view::npos; end = text.find("\r\n")) {  // as CSV has them
    out += printable(text.substr(0, end), "\t\n") + "\r\n";
    text.remove_prefix(end + 2);
  }
  return out + printable(text, "\t\n");
}

std::string escaped_text(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '\\' ? std::string_view("\\x5c") : std::string_view(&c, 1);
  return printable(out);
}

void Table::add(std::vector<std::string> row) {
  GABION_CHECK(row.size() == columns_.size(), "a row has a cell for each column");
  for (std::string& cell : row) cell = printable(cell);
  rows_.push_back(std::move(row));
}

std::vector<std::size_t> Table::fitted(std::vector<std::size_t> widths) const {
  for (std::size_t i = widths.size(); i-- > 1 && line_width(widths) > kTableWidth;) {
    if (std::ranges::all_of(rows_, [i](const auto& row) { return row[i].empty() || row[i] == "-"; })) widths[i] = 0;
  }
  for (const std::string& name : spare_) {
    if (line_width(widths) <= kTableWidth) break;
    for (std::size_t i = 0; i < widths.size(); ++i) {
      if (columns_[i] == name) widths[i] = 0;
    }
  }
  for (std::size_t i = widths.size(); line_width(widths, kShortenedWidthMin) > kTableWidth;) widths[--i] = 0;
  while (line_width(widths) > kTableWidth) --*std::ranges::max_element(widths);
  return widths;
}

std::string Table::aligned(bool is_wide) const {
  std::vector<std::size_t> widths;
  for (const std::string& column : columns_) widths.push_back(width_of(column));
  for (const auto& row : rows_) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width_of(row[i]));
  }
  const std::vector<std::size_t> whole = widths;
  if (!is_wide) widths = fitted(whole);
  std::string out;
  const auto line = [&](const std::vector<std::string>& cells) {
    std::string text;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (widths[i] == 0) continue;
      const std::string cell = shortened(cells[i], widths[i]);
      text += cell;
      text.append(widths[i] - width_of(cell) + kColumnGap, ' ');
    }
    text.erase(text.find_last_not_of(' ') + 1);
    out += text + "\n";
  };
  line(columns_);
  for (const auto& row : rows_) line(row);
  return widths == whole ? out : out + "(--wide shows the whole table)\n";
}

std::string Table::tab_separated() const {
  std::string out;
  for (const auto& row : rows_) {
    for (std::size_t i = 0; i < row.size(); ++i) out += (i == 0 ? "" : "\t") + row[i];
    out += "\n";
  }
  return out;
}

}  // namespace gabion::admin
