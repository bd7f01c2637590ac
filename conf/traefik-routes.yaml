# Routes for Traefik's file provider. Set the name, the certificate and the nodes' addresses, and run:
#
#   traefik --providers.file.filename=traefik-routes.yaml --entrypoints.websecure.address=:443 \
#       --entrypoints.websecure.transport.respondingTimeouts.readTimeout=0 --entrypoints.websecure.http.sanitizePath=false
#   gabion serve --listen 127.0.0.1:9000 --trusted-proxies 127.0.0.1 --proxy-headers x-forwarded \
#       --web-url https://s3.example.com /mnt/drive{1...6}
#
# By default, Traefik ends an upload after 60 seconds, and rewrites keys that contain // or /./. Turn on no access log, which would
# record the secrets of share links, and no `compress`. See docs/operate/tls.md#behind-a-reverse-proxy.

http:
  routers:
    gabion:
      rule: Host(`s3.example.com`)
      service: gabion
      tls: {}
    # For these clients, Traefik would unpack objects that are stored with gzip.
    gabion-identity:
      rule: Host(`s3.example.com`) && !HeaderRegexp(`Accept-Encoding`, `.`)
      service: gabion
      tls: {}
      middlewares: [identity]
  middlewares:
    identity:
      headers: {customRequestHeaders: {Accept-Encoding: identity}}
  services:
    gabion:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:9000
        healthCheck: {path: /health/ready, interval: 2s, timeout: 1s}

tls:
  certificates:
    - {certFile: /etc/gabion/tls/chain.pem, keyFile: /etc/gabion/tls/key.pem}
