// What a Connection does differently on Windows. For the connection's thread.
#pragma once

#include <curl/curl.h>

namespace gabion::sync::remote {

// As curl_multi_poll(). That waits for FD_WRITE, which need not come unless a send has failed, and so stalls uploads.
void await_sockets(CURLM* multi, int milliseconds);

// Whether the system trusts the certificate of the transfer's TLS connection, for its host. Schannel should have checked that,
// but Wine's accepts any certificate.
bool is_peer_trusted(CURL* easy);

}  // namespace gabion::sync::remote
