// The precompiled header of the tests: that of the product, the test library and the simulated world.
#pragma once

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <filesystem>
#include <fstream>

#include "metadata/pch.h"
#include "tests/support/sim/sim.h"
