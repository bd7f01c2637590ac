#include "server/admin/item_stream.h"

#include <boost/json/serialize.hpp>

#include "common/async.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kStreamedPieceBytes = 64 << 10;

}  // namespace

task<Result<std::string>> StreamedBody::next() { return executor_ ? run_on(executor_, write_piece()) : write_piece(); }

task<Result<std::string>> StreamedBody::write_piece() {
  std::string text;
  if (!has_items_) text = R"({"items":[)";
  while (text.size() < kStreamedPieceBytes) {
    CO_TRY(const boost::json::array items, co_await items_->next());
    if (items.empty()) {
      ended_ = true;
      response_.erase("items");
      items_->add_last_members(response_);
      co_return text.append("],").append(boost::json::serialize(response_), 1);
    }
    const std::string list = boost::json::serialize(items);
    if (std::exchange(has_items_, true)) text += ',';
    text.append(list, 1, list.size() - 2);
  }
  co_return text;
}

}  // namespace gabion::serve
