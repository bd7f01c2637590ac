apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gabion.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- include "gabion.annotations" . | trim | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "gabion.labels" . | nindent 4 }}
  ports:
    - {name: s3, port: {{ .Values.service.port }}, targetPort: s3}
---
# Any node that is ready: for the console, gabion admin, and pods that join.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-admin
  labels: {{- include "gabion.labels" . | nindent 4 }}
spec:
  selector: {{- include "gabion.labels" . | nindent 4 }}
  ports:
    - {name: admin, port: 9001, targetPort: admin}
    - {name: cluster, port: 9002, targetPort: cluster}
---
# The names of the pods. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "gabion.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "gabion.labels" . | nindent 4 }}
  ports:
    - {name: cluster, port: 9002, targetPort: cluster}
