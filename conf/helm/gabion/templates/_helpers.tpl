{{- define "gabion.labels" -}}
app.kubernetes.io/name: gabion
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* A value as text. Helm reads every number as a float, and would print 7776000 as 7.776e+06. */}}
{{- define "gabion.text" -}}
{{- if kindIs "string" . }}{{ . }}
{{- else if kindIs "slice" . }}{{ range $index, $item := . }}{{ if $index }},{{ end }}{{ include "gabion.text" $item }}{{ end }}
{{- else if kindIs "map" . }}{{ fail (printf "%s is a map; expected a text, a number or a list" (toJson .)) }}
{{- else }}{{ toJson . }}
{{- end }}
{{- end }}

{{- /* The variables of a pod as a JSON object. `settings` replace the chart's own, because a name may occur only once. */}}
{{- define "gabion.variables" -}}
{{- $settings := dict }}
{{- range $name, $value := .Values.settings }}
{{- if eq $name "POD_NAME" }}{{ fail "settings.POD_NAME cannot be set: it is the name of each pod" }}{{ end }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $settings $name (include "gabion.text" $value) }}{{ end }}
{{- end }}
{{- if .Values.tlsSecret }}
{{- $settings = merge $settings (dict "GABION_TLS_CERTIFICATE" "/tls/tls.crt" "GABION_TLS_KEY" "/tls/tls.key") }}
{{- end }}
{{- $hasTls := or $settings.GABION_TLS_CERTIFICATE $settings.GABION_ACME_NAMES }}
{{- $drives := "" }}
{{- range until (int .Values.drives.count) }}{{ $drives = printf "%s/drives/%d/drive%d " $drives . . }}{{ end }}
{{- $clusterListen := $settings.GABION_CLUSTER_LISTEN | default "0.0.0.0:9002" }}
{{- $variables := dict
  "CREATE_CLUSTER" (toString .Values.createCluster)
  "ACCOUNT" "/var/run/secrets/kubernetes.io/serviceaccount"
  "MARKER_URL"
    (printf "https://kubernetes.default.svc/api/v1/namespaces/%s/configmaps/%s-marker" .Release.Namespace .Release.Name)
  "DRIVES" $drives
  "PEERS_ADMIN" (printf "%s://%s-admin:9001" (ternary "https" "http" (not (empty $hasTls))) .Release.Name)
  "PEERS_CLUSTER" (printf "%s-admin:9002" .Release.Name)
  "GABION_LISTEN" "0.0.0.0:9000"
  "GABION_ADMIN_LISTEN" "0.0.0.0:9001"
  "GABION_CLUSTER_LISTEN" $clusterListen
  "GABION_CLUSTER_ADVERTISE"
    (printf "$(POD_NAME).%s-nodes.%s.svc:%s" .Release.Name .Release.Namespace (include "gabion.port" $clusterListen))
  "GABION_SHUTDOWN_DELAY" "5s" }}
{{- range $name, $file := dict "GABION_ROOT_ACCESS_KEY" "/secrets/access-key" "GABION_ROOT_SECRET_KEY" "/secrets/secret-key" }}
{{- if not (hasKey $settings $name) }}{{ $_ := set $variables (printf "%s_FILE" $name) $file }}{{ end }}
{{- end }}
{{- range $name, $value := $settings }}{{ $_ := set $variables $name $value }}{{ end }}
{{- toJson $variables }}
{{- end }}

{{- define "gabion.annotations" -}}
{{- range $name, $value := . }}
{{ $name | quote }}: {{ include "gabion.text" $value | quote }}
{{- end }}
{{- end }}

{{- /* The port of an address to listen on. */}}
{{- define "gabion.port" -}}
{{ regexFind "(^|:)[0-9]+$" (trim .) | trimPrefix ":" | required (printf "the address %q in settings has no port" .) }}
{{- end }}
