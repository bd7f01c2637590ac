// The precompiled header of the tests: that of the product, and the test library.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "metadata/pch.h"
