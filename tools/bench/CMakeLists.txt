# bench: the load generator behind `gabion bench`. A client of the public S3 API alone: it sees nothing of the server.
gabion_component(bench LINK common client_s3 CLI11::CLI11 Boost::json)
