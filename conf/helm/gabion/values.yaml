# Build the image with `tools/package image` and push it to your own registry.
image: ""

# The name of a Secret with the keys access-key and secret-key: the root credentials.
rootSecret: ""

# The name of a Secret with tls.crt and tls.key. With it, the S3 port and the admin port use TLS.
tlsSecret: ""

# Use 1, or at least 3. Before you lower it, drain the last pods: docs/guide/containers.md#change-the-size.
replicas: 4

# Lets the first pod create the cluster, once: it records that in a ConfigMap. With false, the pods have no access to the
# Kubernetes API.
createCluster: true

# Volumes of each pod. These cannot be changed after the installation.
drives:
  count: 1
  size: 100Gi
  storageClassName: ""

# Whether each pod needs a machine of its own. Gabion counts each pod as a failure domain.
onePodPerMachine: true

# Further settings as variables, e.g. GABION_REGION: eu-1. See docs/reference/configuration.md. A list is joined
# with commas. A variable that the chart also sets replaces the chart's value.
settings: {}

resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 4Gi

# The Service of the S3 port.
service:
  type: ClusterIP
  port: 9000
  annotations: {}

# An Ingress for the S3 port, which also serves the web application if GABION_WEB_URL is set. The admin port stays private.
# Set GABION_TRUSTED_PROXIES too, and lift the controller's limit on the size of a request with its annotations.
ingress:
  enabled: false
  className: ""
  annotations: {}
  hosts: []  # e.g. [s3.example.com, "*.s3.example.com"]
  tls: []

# As in a pod's specification.
imagePullSecrets: []
nodeSelector: {}
tolerations: []
podAnnotations: {}
envFrom: []  # for secret settings, e.g. [{secretRef: {name: gabion-settings}}]

# Replaces the chart's own, which runs as user and group 10001. Where the platform assigns the IDs, as OpenShift does, use
# {runAsNonRoot: true}.
podSecurityContext: {}

# Added to the chart's own, e.g. for a master key file or a backup directory.
extraVolumes: []
extraVolumeMounts: []
