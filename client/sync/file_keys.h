// FileKeys remembers the named encryption keys of the files in all folders that sync with one server, so that a file keeps its
// key when the user moves it from one to another. For the engine's thread.
#pragma once

#include <string>

#include "client/sync/item.h"
#include "common/result.h"

namespace gabion::sync {

class FileKeys {
 public:
  virtual ~FileKeys() = default;
  // Whether this folder has never committed, as after a change of the server's address. It must then remember all its files.
  virtual bool lacks_folder() const = 0;
  virtual void remember(const Local& file) = 0;
  // The key of the same file, or of one with the same bytes and modification time. Empty if there is none.
  virtual std::string find(const Local& file) = 0;
  // As with a Store, a failure is final, and the caller must commit before it acts on what it has read.
  virtual Result<> commit() = 0;
};

}  // namespace gabion::sync
