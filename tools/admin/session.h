// What every command of `gabion admin` has at hand: the API, the terminal, and how the user wants to see things. The ways to
// read JSON here give an empty value for a member that is not there.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "tools/admin/client.h"
#include "tools/admin/terminal.h"

namespace gabion::admin {

struct Options {
  bool json = false;
  bool bytes = false;  // sizes as plain numbers
  bool wide = false;   // tables are not fitted to the terminal
  bool quiet = false;
  bool yes = false;
  bool dry_run = false;
  bool allow_fewer_voters = false;
  bool allow_no_redundancy = false;
  bool accept_data_loss = false;
  bool aws_key_is_foreign = false;  // see TargetWish
  std::string plan_id;
  std::string wait_text;  // what --wait was given; the next two are made from it
  bool wait = false;
  std::uint64_t wait_seconds = 0;  // 0: as long as it takes
};

class Session {
 public:
  Session(Client& client, Terminal& terminal, const Options& options, Clock& clock)
      : client(client), terminal(terminal), options(options), clock(clock) {}

  // Prints the document, or in its place what `text` makes of it. Control characters but tabs and line ends are escaped.
  int show(const Answer& answer, const std::function<std::string(const boost::json::object&)>& text);
  int show_table(const Answer& answer, const std::function<Table(const boost::json::object&)>& table);
  int print(const std::string& text);  // a terminal gets aligned_fields()
  int print(const Table& table) { return print(terminal.out_is_terminal ? aligned(table) : table.tab_separated()); }
  std::string aligned(const Table& table) const { return table.aligned(options.wide || !terminal.out_is_terminal); }
  // Prints why it did not work and gives the exit code.
  int fail(const Answer& answer);
  int fail(Exit exit, std::string_view message);
  // After a question that was answered with no, or that nobody could be asked. `outcome`: "nothing was deleted".
  int not_confirmed(std::string_view outcome, std::string_view flag = "--yes");
  void note(std::string_view text);  // for people: to standard error unless --quiet
  void warn_of(const std::vector<std::string>& notes);    // to standard error
  std::string size(std::uint64_t bytes) const;
  std::string size_of(const boost::json::object& object, std::string_view name) const;  // "-": nobody has told it yet

  Client& client;
  Terminal& terminal;
  const Options& options;
  Clock& clock;
};

// The path of an operation, with `names` in its open segments.
using PathNames = std::initializer_list<std::string_view>;
std::string filled_path(std::string_view pattern, PathNames names);

// One list with the items of all pages.
Answer get_pages(Session& session, const std::string& path);

std::string text_of(const boost::json::object& object, std::string_view name);
// For a cell of a table that would be empty.
std::string or_dash(std::string text);
std::uint64_t number_of(const boost::json::object& object, std::string_view name);
bool is_told(const boost::json::object& object, std::string_view name);  // false: null, nobody has told it yet
bool flag_of(const boost::json::object& object, std::string_view name);
const boost::json::object& object_of(const boost::json::object& object, std::string_view name);
const boost::json::array& list_of(const boost::json::object& object, std::string_view name);
std::string joined(const boost::json::array& texts, std::string_view separator);
std::string joined(const std::vector<std::string>& texts, std::string_view separator);
std::string lines_of(const boost::json::object& body);  // name and value of each member, a line each

std::string number_and_noun(std::uint64_t count, std::string_view noun);  // "1 bucket", "2 buckets"
std::string percent(double part);                // "57.3%"
std::string ago(std::string_view date, WallMicros now);  // "12m ago"; "-" for no date
std::string progress_bar(double part, std::size_t cells);

}  // namespace gabion::admin
