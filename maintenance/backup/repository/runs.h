// A run is an immutable sequence of records, sorted by key and stored in table files. A list of runs is one sorted map, in which
// the newest run wins. The catalogue, the index and the list of unused files are such lists. The shelf outlives all of these
// objects, which belong to its executor.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "maintenance/backup/repository/shelf.h"

namespace gabion::repository {

using Runs = google::protobuf::RepeatedPtrField<Run>;

task<Result<std::shared_ptr<const BlockList>>> blocks_of(Shelf& shelf, const Run& run);

enum class Filters { none, bloom };

class RunWriter {
 public:
  RunWriter(Shelf& shelf, Filters filters) : shelf_(shelf), filters_(filters) {}
  // Keys must ascend.
  task<Result<void>> add(std::string_view key, std::string_view value);
  // Appends the run, unless it is empty.
  task<Result<void>> finish(Runs& runs);

 private:
  task<Result<std::uint32_t>> append_frame(Bytes plain);
  task<Result<void>> end_block();
  task<Result<void>> end_file();

  Shelf& shelf_;
  const Filters filters_;
  std::string page_;
  std::string file_name_, file_;
  BlockList blocks_;
  std::uint64_t records_ = 0;
};

// Reads a list of runs in order. It holds one page of each run.
class Cursor {
 public:
  // A part that cannot be read.
  struct Hole {
    std::string first_key, last_key;  // empty: a whole run
    std::string problem;
  };
  enum class OnDamage { fail, skip };
  enum class Caching { no, yes };

  Cursor(Shelf& shelf, const Runs& runs, OnDamage on_damage, Caching caching);
  // Goes to the first key in [from, end). An empty `end` is no bound.
  task<Result<void>> seek(std::string from, std::string end);
  task<Result<void>> next();
  bool valid() const { return page_ != nullptr; }
  std::string_view key() const { return record_.key; }  // until the cursor moves, as the value
  std::string_view value() const { return record_.value; }
  // Those that were skipped since the last call. Each is given once.
  std::vector<Hole> take_holes() { return std::exchange(holes_, {}); }

 private:
  struct Lane {
    Run run;
    std::shared_ptr<const BlockList> blocks;
    int block = 0;
    std::shared_ptr<const Page> page;  // null: `block` is not read yet
    std::size_t position = 0;
    bool done() const { return block >= blocks->blocks_size(); }
    std::string_view least_key() const;
    void normalize();
  };
  task<Result<void>> read_block(Lane& lane);
  Result<void> note(const Error& error, const Block& block);

  Shelf& shelf_;
  const OnDamage on_damage_;
  const Caching caching_;
  std::vector<Lane> lanes_;
  std::string from_, end_;
  std::shared_ptr<const Page> page_;
  Record record_;
  std::vector<Hole> holes_;
  std::set<std::pair<std::string, std::uint32_t>> bad_blocks_;
};

// Adds records to a list of runs, in any order. It merges runs of similar size, so that their number is logarithmic.
class Sorter {
 public:
  Sorter(Shelf& shelf, Runs& runs, Filters filters) : shelf_(shelf), runs_(runs), filters_(filters) {}
  void put(std::string key, std::string value);
  task<Result<void>> flush_if_full();
  task<Result<void>> flush();
  // The value of a key that begins with `prefix`. Damaged parts count as empty. Several calls may run at once.
  task<Result<std::optional<std::string>>> find(std::string prefix);
  // Reads what every find() needs, so that concurrent calls do not each read it.
  task<Result<void>> prepare_to_find();
  std::uint64_t stored_records() const;

 private:
  task<Result<std::optional<std::string>>> find_in(const BlockList& blocks, const std::string& prefix);
  task<Result<void>> merge_from(int first);

  Shelf& shelf_;
  Runs& runs_;
  const Filters filters_;
  std::map<std::string, std::string> buffer_;
  std::size_t buffer_bytes_ = 0;
  std::map<int, std::shared_ptr<const BlockList>> lists_;  // by position in runs_
};

}  // namespace gabion::repository
