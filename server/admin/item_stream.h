// A list that is written while it is made, so that its length does not count against the node's memory.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>

#include "common/result.h"
#include "common/task.h"

namespace gabion::serve {

// The member "items" of a response. Used by one task at a time.
class ItemStream {
 public:
  virtual ~ItemStream() = default;
  // The next few hundred items. Empty: there are no more.
  virtual task<Result<boost::json::array>> next() = 0;
  // Members of the response that are known only after the items.
  virtual void add_last_members(boost::json::object& /*response*/) const {}

  std::shared_ptr<void> keeps;  // whatever is to last as long as the response
};

// The text of a response. It writes the items first, and then the other members. Used by one task at a time.
class StreamedBody {
 public:
  StreamedBody(boost::json::object response, std::unique_ptr<ItemStream> items, Executor executor)
      : response_(std::move(response)), items_(std::move(items)), executor_(std::move(executor)) {}

  // About 64 KiB more. The work is done on the executor.
  task<Result<std::string>> next();
  bool ended() const { return ended_; }

 private:
  task<Result<std::string>> write_piece();

  boost::json::object response_;
  const std::unique_ptr<ItemStream> items_;
  const Executor executor_;
  bool has_items_ = false, ended_ = false;
};

}  // namespace gabion::serve
