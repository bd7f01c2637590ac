// TrafficBook writes down what one gateway has counted. A page has all that is on its sheet so far, and is written anew when that
// has grown: so it counts once, however often it is written, by which run, and whatever became of the attempts.
// Used by one task at a time. The books and the meter must outlive it.
#pragma once

#include <map>

#include "gateway/usage/books.h"
#include "gateway/usage/meter.h"

namespace gabion::gateway::usage {

class TrafficBook {
 public:
  // `source` names this run of the gateway: no other one begins the same pages.
  TrafficBook(Books& books, Meter& meter, std::string source) : books_(books), meter_(meter), source_(std::move(source)) {}

  // Writes the pages that have changed. After an error it is tried again the next time, with what comes until then.
  task<Result<void>> write(Context ctx);

 private:
  struct Page {
    std::string content;                    // as it is known to be written
    std::optional<std::uint64_t> sequence;  // nullopt: which version there is has to be found out
  };
  task<Result<void>> write_page(Context ctx, std::string name, std::string content);

  Books& books_;
  Meter& meter_;
  const std::string source_;
  std::map<std::string, Page> pages_;  // of the meter's sheets
};

}  // namespace gabion::gateway::usage
