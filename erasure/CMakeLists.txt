# erasure: pure coding over ISA-L. No Asio, no I/O.
gabion_component(erasure LINK common PkgConfig::isal)
