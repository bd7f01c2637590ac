// Parameters are what a request of AWS's query protocol says: the names and values of a form, with its way of writing lists
// (PolicyArns.member.1.arn) taken apart. A parser of bytes from outside: bounded, and nothing is guessed. A plain value.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::gateway::iam::api {

// A policy of 128 KiB, which is what AWS's models allow, with every character escaped.
inline constexpr std::size_t kFormBytesMax = 512 * KiB;
inline constexpr std::size_t kFormFieldsMax = 1000;

class Parameters {
 public:
  // invalid: broken escapes, text that is not UTF-8 or has a NUL, a name given twice, too much of anything.
  static Result<Parameters> parse(std::string_view form);

  // nullptr when the parameter was not sent.
  const std::string* find(std::string_view name) const;
  std::string get(std::string_view name) const;  // empty when absent

  // The names of a list's members, to ask for them or for their fields: "Tags.member.1", "Tags.member.2", ... They must be
  // numbered from 1 without a gap; what comes behind one is not seen.
  std::vector<std::string> members(std::string_view list) const;
  // The values of a list of texts.
  std::vector<std::string> list(std::string_view name) const;

  void replace(const std::string& name, std::string value) { fields_.at(name) = std::move(value); }

  const std::map<std::string, std::string, std::less<>>& all() const { return fields_; }

 private:
  std::map<std::string, std::string, std::less<>> fields_;
};

}  // namespace gabion::gateway::iam::api
