{{- $drives := until (int .Values.drives.count) -}}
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
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9001"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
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
            - {name: CREATE_CLUSTER, value: {{ .Values.createCluster | quote }}}
            - {name: DRIVES, value: "{{ range $drives }}/drives/{{ . }}/drive{{ . }} {{ end }}"}
            - {name: PEERS_ADMIN, value: "http://{{ .Release.Name }}-admin:9001"}
            - {name: PEERS_CLUSTER, value: "{{ .Release.Name }}-admin:9002"}
            - {name: GABION_LISTEN, value: "0.0.0.0:9000"}
            - {name: GABION_ADMIN_LISTEN, value: "0.0.0.0:9001"}
            - {name: GABION_CLUSTER_LISTEN, value: "0.0.0.0:9002"}
            - {name: GABION_CLUSTER_ADVERTISE, value: "$(POD_NAME).{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc:9002"}
            - {name: GABION_ROOT_ACCESS_KEY_FILE, value: /secrets/access-key}
            - {name: GABION_ROOT_SECRET_KEY_FILE, value: /secrets/secret-key}
            {{- range $name, $value := merge (deepCopy .Values.settings) (dict "GABION_SHUTDOWN_DELAY" "5s") }}
            - {name: {{ $name }}, value: {{ $value | quote }}}
            {{- end }}
          ports:
            - {name: s3, containerPort: 9000}
            - {name: admin, containerPort: 9001}
            - {name: cluster, containerPort: 9002}
          # The admin port opens only once there is a quorum, which a restart would not bring back.
          startupProbe:
            tcpSocket: {port: admin}
            periodSeconds: 2
            failureThreshold: 43200
          readinessProbe:
            httpGet: {path: /health/ready, port: admin}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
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
      volumes:
        - name: secrets
          secret:
            secretName: {{ required "set rootSecret to the name of a Secret with access-key and secret-key" .Values.rootSecret }}
  volumeClaimTemplates:
    {{- range $drives }}
    - metadata:
        name: drive{{ . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.drives.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.drives.size }}
    {{- end }}
