# Remembers outside the volumes that the cluster exists. The first pod adds the entry; upgrades keep it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-marker
  labels: {{- include "gabion.labels" . | nindent 4 }}
{{- if .Values.createCluster }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-marker
  labels: {{- include "gabion.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-marker
  labels: {{- include "gabion.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ .Release.Name }}-marker]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-marker
  labels: {{- include "gabion.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-marker}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-marker, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
