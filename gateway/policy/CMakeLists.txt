# policy: AWS's policy language. Pure functions over a document and a question.
gabion_component(gateway_policy LINK common Boost::json)
