# pki: the authority of a cluster, its nodes' certificates, join tokens, and what a server needs to get a certificate of a public authority.
gabion_component(pki LINK common OpenSSL::Crypto)
