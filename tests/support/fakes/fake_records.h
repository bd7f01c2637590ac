// The records of group 0 in memory, as a Metadata tells and changes them. What is erased is remembered for ever.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "metadata/metadata.h"

namespace gabion::test {

class FakeRecords {
 public:
  metadata::Outcome change(const metadata::ChangeRecords& change) {
    for (const metadata::RecordCheck& check : change.checks()) {
      const auto found = records_.find(check.key());
      const bool there = found != records_.end() && !found->second.erased();
      if ((there ? found->second.revision() : 0) != check.revision()) return metadata::STALE;
    }
    ++revision_;
    for (const metadata::Record& record : change.records()) {
      if (record.erased() && !records_.contains(record.key())) continue;
      records_[record.key()] = record;
      records_[record.key()].set_revision(revision_);
    }
    return metadata::APPLIED;
  }
  metadata::RecordPage since(const metadata::RecordPosition& position) const {
    metadata::RecordPage page;
    page.anew = position.after == 0;
    for (const auto& [key, record] : records_) {
      if (record.revision() > position.after) page.records.push_back(record);
    }
    std::sort(page.records.begin(), page.records.end(),
              [](const auto& a, const auto& b) { return a.revision() < b.revision(); });
    page.next.after = revision_;
    return page;
  }

 private:
  std::map<std::string, metadata::Record> records_;
  std::uint64_t revision_ = 1;
};

}  // namespace gabion::test
