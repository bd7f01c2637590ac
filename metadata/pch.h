// The precompiled header of the metadata and the layers above it: that of common, and the interfaces that nearly all their files
// include.
#pragma once

#include "common/pch.h"
// The libraries come first, for the warning that common/pch.h turns off.
#include "common/async.h"
#include "common/clock.h"
#include "common/log.h"
#include "metadata/metadata.h"
