// DeviceLine is the order in which threads use one block device, which the metadata's log and the data of one drive or of several
// may share. A sync is several commands one after the other, each of which would wait behind a large write. So syncs go at once,
// and patient writers go one at a time, when no sync is under way. Thread-safe; it outlives its places.
#pragma once

#include <chrono>
#include <condition_variable>
#include <list>
#include <mutex>

namespace gabion {

class DeviceLine {
 public:
  // Nobody waits for longer: whoever is ahead may hang, and syncs may overlap without end.
  explicit DeviceLine(std::chrono::milliseconds patience = std::chrono::milliseconds(10)) : patience_(patience) {}

  enum class Kind { urgent, patient };
  // Held while the device is used. Making a patient one blocks.
  class Place {
   public:
    Place(DeviceLine& line, Kind kind);
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place();

   private:
    DeviceLine& line_;
    bool called_ = false;
    std::condition_variable call_;
  };

 private:
  const std::chrono::milliseconds patience_;
  std::mutex mutex_;
  std::list<Place*> places_;
};

}  // namespace gabion
