# brokers: confirmed publishing to Kafka, NATS and AMQP. Their libraries are loaded at run time; the build needs their headers.
gabion_component(gateway_brokers COLD LINK common gateway_http Boost::json)
