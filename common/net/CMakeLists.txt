# net: the only files that instantiate Asio's sockets and TLS.
gabion_component(net LINK common resolv)
