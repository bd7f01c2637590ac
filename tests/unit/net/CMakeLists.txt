gabion_test(net_test unit SOURCES deadline_test.cc resolver_test.cc tcp_test.cc LINK net)
