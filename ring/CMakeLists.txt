# ring: pure placement. No Asio, no I/O.
gabion_component(ring LINK common)
