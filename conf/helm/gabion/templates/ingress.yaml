{{- with .Values.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $.Release.Name }}
  labels: {{- include "gabion.labels" $ | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- include "gabion.annotations" . | trim | nindent 4 }}
  {{- end }}
spec:
  {{- with .className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with .tls }}
  tls: {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range .hosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $.Release.Name }}, port: {name: s3}}
    {{- else }}
    {{- fail "set ingress.hosts to the names under which clients reach Gabion" }}
    {{- end }}
{{- end }}
{{- end }}
