// What many files include and we never change, compiled once.
#pragma once

// std::stable_sort of libstdc++ 12 calls a function that the same library deprecates, and clang 19 warns about that.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#include <algorithm>
#include <memory>
#pragma GCC diagnostic pop

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/container/small_vector.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <google/protobuf/extension_set.h>
#include <google/protobuf/generated_enum_util.h>
#include <google/protobuf/generated_message_util.h>
#include <google/protobuf/message_lite.h>
#include <google/protobuf/repeated_field.h>
#include <openssl/evp.h>

#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

// Never called. The templates that it uses are instantiated here, and not again in each translation unit.
inline void gabion_instantiate_templates(std::string text, std::string_view view) {
  std::vector<std::string> texts{text};
  texts.push_back(fmt::format("{} {} {} {} {} {} {} {}", text, view, text.c_str(), 0, 0U, 0L, 0UL, 0.0));
  texts.push_back(text);
  texts = std::vector<std::string>(texts);
  std::ranges::sort(texts);
  std::map<std::string, std::string>()[text] = std::optional<std::string>().value_or(text);
  std::set<std::string>().insert(text);
  std::vector<std::pair<std::string, std::string>>().emplace_back(text, text);
}
