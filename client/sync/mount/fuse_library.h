// libfuse3's low-level API, loaded at run time so that only the users of files on demand need it. Thread-safe.
#pragma once

#define FUSE_USE_VERSION 31
#include <fuse3/fuse_lowlevel.h>

#include "common/shared_library.h"

namespace gabion::sync::mount {

struct FuseLibrary {
  // Release 3.17 changed the name, with the layout of some structs.
  SharedLibrary file{{FUSE_MINOR_VERSION >= 17 ? "libfuse3.so.4" : "libfuse3.so.3"}, RTLD_LAZY | RTLD_GLOBAL};

  // From that release on, this function is found only by its version.
  using NewSession = fuse_session*(fuse_args*, const fuse_lowlevel_ops*, std::size_t, void*);
  NewSession* new_session = reinterpret_cast<NewSession*>(::dlvsym(RTLD_DEFAULT, "fuse_session_new", "FUSE_3.0"));
  GABION_SHARED_FUNCTION(fuse_session_mount);
  GABION_SHARED_FUNCTION(fuse_session_unmount);
  GABION_SHARED_FUNCTION(fuse_session_destroy);
  GABION_SHARED_FUNCTION(fuse_session_fd);
  GABION_SHARED_FUNCTION(fuse_session_receive_buf);
  GABION_SHARED_FUNCTION(fuse_session_process_buf);
  GABION_SHARED_FUNCTION(fuse_opt_free_args);
  GABION_SHARED_FUNCTION(fuse_req_userdata);
  GABION_SHARED_FUNCTION(fuse_req_ctx);
  GABION_SHARED_FUNCTION(fuse_req_interrupted);
  GABION_SHARED_FUNCTION(fuse_add_direntry);
  GABION_SHARED_FUNCTION(fuse_reply_err);
  GABION_SHARED_FUNCTION(fuse_reply_entry);
  GABION_SHARED_FUNCTION(fuse_reply_create);
  GABION_SHARED_FUNCTION(fuse_reply_attr);
  GABION_SHARED_FUNCTION(fuse_reply_open);
  GABION_SHARED_FUNCTION(fuse_reply_buf);
  GABION_SHARED_FUNCTION(fuse_reply_write);
  GABION_SHARED_FUNCTION(fuse_reply_statfs);
};

// Its functions may be called once `file.check()` has passed.
inline const FuseLibrary& libfuse() {
  static const FuseLibrary kLibrary;
  return kLibrary;
}

}  // namespace gabion::sync::mount
