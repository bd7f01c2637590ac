# edge: refers the downloads that come through an edge cache to that cache.
gabion_component(gateway_edge LINK common gateway_http gateway_objects)
