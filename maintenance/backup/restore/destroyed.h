// Destroyed tells what a restore must leave out because its destruction was ordered, whatever time is restored. A plain value.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

class Destroyed {
 public:
  // Learns the orders and the destroyed keys of a snapshot.
  void add(const Snapshot& snapshot);
  // The orders for single objects of a bucket.
  std::vector<SavedOrder> orders_in(const metadata::Bucket& bucket) const;
  // Makes such an order cover a file of a disk under all its paths.
  void add_node(const SavedOrder& order, const std::string& node);

  // `bucket` is the record that was backed up.
  bool covers(const metadata::Bucket& bucket) const;
  bool covers(const metadata::Bucket& bucket, const std::string& key, const metadata::Version& version) const;

 private:
  using Names = std::pair<std::string, std::string>;

  std::multimap<Names, SavedOrder> orders_;  // by bucket and object; for a whole tenant both are empty
  std::multimap<Names, SavedOrder> nodes_;   // by bucket and node
  std::map<Names, WallMicros> keys_;         // by tenant and name: when the last key of the name was destroyed
};

}  // namespace gabion::backup::restore
