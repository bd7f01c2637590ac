# billing: price lists, and the bills that the server and `gabion admin` compute from them.
gabion_component(gateway_billing LINK common Boost::json tomlplusplus::tomlplusplus)
