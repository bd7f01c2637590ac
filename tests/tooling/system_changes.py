"""The build follows system headers and libraries that change but keep an old date, as in an upgrade of packages. It refuses a
version of libraft that was not tested."""

import os

from checkout import Checkout
from outcome import check_equal, run_test

PROJECT = """
add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
include(cmake/system_files.cmake)
find_package(PkgConfig REQUIRED)
include(cmake/libraft.cmake)
add_executable(small main.cc)
target_precompile_headers(small PRIVATE <packaged.h>)
target_link_libraries(small PRIVATE packaged)
"""
MAIN = '#include <stdio.h>\nint linked();\nint main() { printf("%d %d", kPackaged, linked()); }\n'
PACKAGE_DATE = (1_600_000_000, 1_600_000_000)


def install(checkout, name, text):
    os.utime(checkout.write(f"system/{name}", text), PACKAGE_DATE)


def install_library(checkout, value):
    checkout.write("linked.cc", f"int linked() {{ return {value}; }}\n")
    checkout.run("clang++-19", "-c", "linked.cc")
    checkout.run("ar", "rcs", "system/lib/libpackaged.a", "linked.o")
    os.utime(checkout.root / "system/lib/libpackaged.a", PACKAGE_DATE)


def install_raft(checkout, version):
    install(checkout, "lib/raft.pc", f"Name: raft\nDescription: Raft\nVersion: {version}\n")


def check_builds(checkout, output, when):
    checkout.run("tools/build", "release", "small")
    check_equal(checkout.run("build/release/small"), output, f"the program's output {when}")
    return (checkout.root / "build/release/small").stat().st_mtime_ns


def body(directory):
    checkout = Checkout(directory, PROJECT)
    system = checkout.root / "system"
    checkout.environment.update(CPLUS_INCLUDE_PATH=f"{system}/include", LIBRARY_PATH=f"{system}/lib", PKG_CONFIG_PATH=f"{system}/lib")
    checkout.write("main.cc", MAIN)
    install(checkout, "include/packaged.h", "#pragma once\nconstexpr int kPackaged = 1;\n")
    install_raft(checkout, "0.22.1")
    install_library(checkout, 1)
    built = check_builds(checkout, "1 1", "at first")

    install(checkout, "include/added.h", "constexpr int kAdded = 1;\n")
    check_equal(check_builds(checkout, "1 1", "with another package"), built, "the program's date after a header was only added")

    install(checkout, "include/packaged.h", "#pragma once\nconstexpr int kPackaged = 20;\n")
    checkout.write("main.cc", MAIN + "// This needs the precompiled header again.\n")
    check_builds(checkout, "20 1", "with a longer header")
    install(checkout, "include/packaged.h", "#pragma once\nconstexpr int kPackaged = 30;\n")
    check_builds(checkout, "30 1", "with another header of the same size and date")
    install_library(checkout, 2)
    check_builds(checkout, "30 2", "with another library")

    install_raft(checkout, "0.23.0")
    checkout.run("tools/build", "release", "small", fails=True, says=["libraft 0.23.0", "cmake -DGABION_UNTESTED_RAFT=ON"])
    checkout.run("cmake", "-DGABION_UNTESTED_RAFT=ON", "build/release")
    checkout.run("tools/build", "release", "small", says=["Warning", "libraft 0.23.0"])
    install_raft(checkout, "0.18.0")
    checkout.run("tools/build", "release", "small", fails=True, says=["libraft 0.22.1 is needed"])


if __name__ == "__main__":
    run_test(body)
