{{- $drives := until (int .Values.drives.count) -}}
{{- $variables := include "gabion.variables" . | fromJson -}}
{{- $scheme := ternary "HTTPS" "HTTP" (hasPrefix "https:" $variables.PEERS_ADMIN) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gabion.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # After an outage no pod is ready before a quorum of them runs.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "gabion.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "gabion.labels" . | nindent 8 }}
      {{- $metrics := dict "prometheus.io/scrape" "true" "prometheus.io/scheme" (lower $scheme)
        "prometheus.io/port" (include "gabion.port" $variables.GABION_ADMIN_LISTEN) }}
      annotations: {{- include "gabion.annotations" (mergeOverwrite $metrics (.Values.podAnnotations | default dict)) | trim | nindent 8 }}
    spec:
      {{- if .Values.createCluster }}
      serviceAccountName: {{ .Release.Name }}-marker
      {{- else }}
      serviceAccountName: default
      automountServiceAccountToken: false
      {{- end }}
      {{- range $name := list "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- with get $.Values $name }}
      {{ $name }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        {{- if .Values.podSecurityContext }}
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        {{- end }}
      {{- if .Values.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "gabion.labels" . | nindent 18 }}
      {{- end }}
      containers:
        - name: gabion
          image: {{ required "set image to the name of your Gabion image" .Values.image | quote }}
          # Kubernetes reads $$ as $, and would otherwise expand $(...).
          command: [/bin/sh, -c, {{ .Files.Get "files/start.sh" | replace "$" "$$" | quote }}]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- range $name, $value := $variables }}
            - {name: {{ $name | quote }}, value: {{ $value | quote }}}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: s3, containerPort: {{ include "gabion.port" $variables.GABION_LISTEN }}}
            - {name: admin, containerPort: {{ include "gabion.port" $variables.GABION_ADMIN_LISTEN }}}
            - {name: cluster, containerPort: {{ include "gabion.port" $variables.GABION_CLUSTER_LISTEN }}}
          # The admin port opens only once there is a quorum, which a restart would not bring back.
          startupProbe:
            tcpSocket: {port: admin}
            periodSeconds: 2
            failureThreshold: 43200
          # A new pod is not ready before any other may stop, so that updates and evictions wait for it.
          readinessProbe:
            httpGet: {path: "/health/ready?settled=true", port: admin, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
            timeoutSeconds: 10
            failureThreshold: 6
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secrets, mountPath: /secrets, readOnly: true}
            {{- range $drives }}
            - {name: drive{{ . }}, mountPath: /drives/{{ . }}}
            {{- end }}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: secrets
          secret:
            {{- $secret := required "set rootSecret to the name of a Secret with access-key and secret-key" .Values.rootSecret }}
            secretName: {{ include "gabion.text" $secret | quote }}
        {{- with .Values.tlsSecret }}
        - name: tls
          secret: {secretName: {{ include "gabion.text" . | quote }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $drives }}
    - metadata:
        name: drive{{ . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.drives.storageClassName }}
        storageClassName: {{ include "gabion.text" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ include "gabion.text" $.Values.drives.size | quote }}
    {{- end }}
