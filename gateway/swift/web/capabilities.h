// The part of /info that describes the front.
#pragma once

#include <boost/json/object.hpp>

namespace gabion::gateway::swift {

void add_front_capabilities(boost::json::object& info);

}  // namespace gabion::gateway::swift
