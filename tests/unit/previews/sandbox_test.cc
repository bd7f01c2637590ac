// What a decoder could do if a file took it over. Python stands in for it, against this test's own files, socket and process.
#include "gateway/previews/sandbox.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "gateway/previews/scratch.h"

namespace gabion::gateway::previews {
namespace {

struct Confined {
  Result<Finished> run(const std::string& statement) {
    program.arguments = {"/usr/bin/python3", "-ISc",
                         fmt::format("import os, fcntl, mmap, resource, _socket as socket\ndrive, scratch = '{}', '{}'\n"
                                     "try: {}\nexcept OSError as error: print(error.strerror, end='')",
                                     drive.path(), scratch.path(), statement)};
    program.scratch = scratch.path();
    return sandbox.run(program, Descriptor::in_memory().value());
  }

  std::string output_of(const std::string& statement) {
    const Finished finished = run(statement).value();
    return finished.output + finished.messages;
  }

  RealClock clock;
  const Scratch drive = Scratch::create().value(), scratch = Scratch::create().value();
  Sandbox sandbox{clock, {drive.path()}};
  Program program;
};

const std::string kByLandlock = "Permission denied", kByFilter = "Function not implemented";

TEST_CASE_METHOD(Confined, "a sandboxed program can neither read nor change the server's files") {
  const Descriptor key = drive.open("key", O_RDWR | O_CREAT).value();
  REQUIRE(key.write_at(0, "secret"));
  CHECK(output_of("open(scratch + '/own', 'w').write('x'); print(open(scratch + '/own').read())") == "x\n");
  for (const char* attempt :
       {"open(drive + '/key')", "open(drive + '/key', 'w')", "os.listdir(drive)", "os.mkdir(drive + '/new')",
        "os.unlink(drive + '/key')", "os.rename(drive + '/key', scratch + '/key')"}) {
    CAPTURE(attempt);
    CHECK(output_of(attempt) == kByLandlock);
  }
  for (const char* attempt :
       {"os.truncate(drive + '/key', 0)", "os.open(drive + '/key', os.O_TRUNC)", "os.open(drive + '/key', 3)",
        "os.utime(drive + '/key')", "os.symlink(drive + '/key', scratch + '/key')"}) {
    CAPTURE(attempt);
    CHECK(output_of(attempt) == kByFilter);
  }
  CHECK(output_of("os.chmod(drive + '/key', 0o777); print(oct(os.stat(drive + '/key').st_mode))") == "0o100600\n");
  CHECK(key.read_start(100).value() == "secret");
}

TEST_CASE_METHOD(Confined, "a sandboxed program inherits no descriptors, variables or capabilities") {
  const Descriptor inheritable = Descriptor::adopt(::fcntl(STDERR_FILENO, F_DUPFD, 100), "dup").value();
  CHECK(output_of(fmt::format("os.fstat({})", inheritable.number())) == "Bad file descriptor");
  program.variables = {"LC_ALL=C"};
  CHECK(output_of("print(*os.environ)") == "LC_ALL\n");
  CHECK(output_of("os.open(scratch + '/closed', os.O_CREAT, 0); open(scratch + '/closed')") == "Permission denied");
}

TEST_CASE_METHOD(Confined, "a sandboxed program reaches no socket and no other process") {
  const Descriptor listener = Descriptor::adopt(::socket(AF_UNIX, SOCK_STREAM, 0), "socket").value();
  sockaddr_un address{AF_UNIX, {}};
  (drive.path() + "/socket").copy(address.sun_path, sizeof address.sun_path - 1);
  REQUIRE(::bind(listener.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  REQUIRE(::listen(listener.number(), 1) == 0);
  CHECK(output_of("own = socket.socket(socket.AF_UNIX); print('made'); own.connect(drive + '/socket')") == "made\n" + kByFilter);
  for (const char* attempt :
       {"socket.socket()", "socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)", "os.fork()", "os.kill(os.getppid(), 0)",
        "resource.prlimit(os.getppid(), 0)", "fcntl.fcntl(0, fcntl.F_SETOWN, os.getppid())"}) {
    CAPTURE(attempt);
    CHECK(output_of(attempt) == kByFilter);
  }
  CHECK(output_of("open(f'/proc/{os.getppid()}/status')") == kByLandlock);
}

TEST_CASE_METHOD(Confined, "a sandboxed program has bounded memory, output and time") {
  CHECK(output_of("mmap.mmap(-1, 1 << 30)") == "Cannot allocate memory");
  CHECK(output_of("os.pwrite(1, b'x', 4 << 20)") == "File too large");
  program.processor_time = std::chrono::seconds(1);
  CHECK(run("any(iter(int, 1))").error().code == Errc::too_large);
  program.timeout = std::chrono::milliseconds(100);
  CHECK(run("os.read(os.pipe()[0], 1)").error().code == Errc::deadline);
}

TEST_CASE_METHOD(Confined, "nothing runs if a drive is in a folder that programs can read") {
  std::filesystem::create_directory_symlink("/usr/share", drive.path() + "/link");
  const Sandbox exposed(clock, {drive.path() + "/link/gabion"});
  program.arguments = {"/usr/bin/true"};
  CHECK(exposed.run(program, Descriptor::in_memory().value()).error().code == Errc::denied);
  CHECK(Sandbox(clock, {"/usr/shared"}).run(program, Descriptor::in_memory().value()).has_value());
}

}  // namespace
}  // namespace gabion::gateway::previews
