{{- define "gabion.labels" -}}
app.kubernetes.io/name: gabion
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}
