// LinkTokenFilter keeps the tokens of share links out of logs and traces. A link's path is /_s/TOKEN, but clients and proxies
// also send //_s/TOKEN, /%5Fs/TOKEN and the like, which other APIs take for a bucket and a key. So after the word "_s", in any
// case or percent-encoding, the filter hides each word that could be most of a token. Use one filter for the fields of one
// record, in the order in which a path has them. It belongs to one thread.
#pragma once

#include <forward_list>
#include <string>
#include <string_view>

namespace gabion {

class LinkTokenFilter {
 public:
  static constexpr std::string_view kHidden = "(token)";

  // Returns `text` itself if it has nothing to hide, and otherwise a view that lives as long as the filter.
  std::string_view operator()(std::string_view text);
  // Treats what follows as if "_s" had come.
  void expect_token() { is_armed_ = true; }
  // The same if the bucket name or path begins with a word that has exactly the form of a token: a proxy may have cut "_s" off.
  // Swift's containers can have such names, so audit records use this only for failed requests.
  void expect_token_at_start_of(std::string_view text);

 private:
  bool is_armed_ = false;
  std::forward_list<std::string> filtered_;
};

}  // namespace gabion
