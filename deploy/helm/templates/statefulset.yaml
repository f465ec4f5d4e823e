{{- include "odradek.applyDefaults" . -}}
{{- include "odradek.checkVolumes" . -}}
{{- if and .Values.replicas (lt (int .Values.replicas) (int .Values.voters)) }}
{{- fail "replicas must be 0 or at least voters; for a single node, also set voters=1" }}
{{- end }}
{{- $host := print "$(POD_NAME)." (include "odradek.domain" .) }}
{{- $external := .Values.external }}
{{- $lost := include "odradek.lostVoters" . }}
{{- $discovers := include "odradek.discovers" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "odradek.name" . }}
  replicas: {{ .Values.replicas }}
  # No pod is ready without a quorum, so OrderedReady would never start the second one.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "odradek.selector" . | nindent 8 }}
        {{- include "odradek.podLabels" . | nindent 8 }}
      annotations:
        {{- if $external.enabled }}
        # A broker learns its address when it starts.
        checksum/external: {{ pick $external "type" "port" "firstNodePort" | toJson | sha256sum | quote }}
        {{- end }}
        checksum/config: {{ include "odradek.serverProperties" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "odradek.pod" . | nindent 6 }}
      {{- with include "odradek.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      # A controlled shutdown takes up to 30 seconds.
      terminationGracePeriodSeconds: 60
      {{- $peers := dict "matchLabels" (include "odradek.selector" . | fromYaml) | toJson }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {{ $peers }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector: {{ $peers }}
            {{- end }}
      {{- if .Values.rack.enabled }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.rack.topologyKey }}
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.rack.spread "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ $peers }}
      {{- end }}
      {{- if $discovers }}
      initContainers:
        {{- include "odradek.discoveryContainer" . | nindent 8 }}
      {{- end }}
      containers:
        - name: odradek
          {{- include "odradek.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              id=${POD_NAME##*-}
              roles=broker
              listeners=CLIENT://:9092,INTERNAL://:9094
              if [ "$id" -lt {{ .Values.voters }} ]; then
                roles=broker,controller
                listeners=$listeners,CONTROLLER://:9093
                {{- with $lost }}
                set -- --lost-voters {{ . }}
                {{- end }}
              fi
              {{- if .Values.rack.enabled }}
              read -r rack </mnt/discovered/rack
              export ODRADEK_BROKER_RACK="$rack"
              {{- end }}
              {{- if $external.enabled }}
              {{- if include "odradek.discoversAddress" . }}
              read -r address </mnt/discovered/address
              {{- else }}
              port={{ eq $external.type "NodePort" | ternary (printf "$((%d + id))" (int $external.firstNodePort)) $external.port }}
              address="{{ replace "{id}" "${id}" $external.host }}:$port"
              {{- end }}
              listeners=$listeners,EXTERNAL://:9095
              export ODRADEK_ADVERTISED_LISTENERS="$ODRADEK_ADVERTISED_LISTENERS,EXTERNAL://$address"
              {{- end }}
              exec odradek serve --config /mnt/shared/config/server.properties \
                --node.id "$id" --process.roles "$roles" --listeners "$listeners"{{ if $lost }} "$@"{{ end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with .Values.clusterId }}
            - name: CLUSTER_ID
              value: {{ quote . }}
            {{- end }}
            - name: ODRADEK_CONTROLLER_QUORUM_VOTERS
              value: {{ include "odradek.voters" . }}
            - name: ODRADEK_ADVERTISED_LISTENERS
              value: CLIENT://{{ $host }}:9092,INTERNAL://{{ $host }}:9094
            {{- if not (hasKey .Values.config "shards") }}
            - name: ODRADEK_SHARDS
              valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: "1"}}
            {{- end }}
            {{- with $secret := .Values.tieredStorage.secretName }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom: {secretKeyRef: {name: {{ quote $secret }}, key: {{ . }}}}
            {{- end }}
            {{- end }}
            # For the CLI in `kubectl exec`.
            - name: ODRADEK_BOOTSTRAP
              value: {{ $host }}:9094
            - name: ODRADEK_COMMAND_CONFIG
              value: /mnt/shared/config/client.properties
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: client, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: internal, containerPort: 9094}
            {{- if $external.enabled }}
            - {name: external, containerPort: 9095}
            {{- end }}
            - {name: metrics, containerPort: 9308}
          # Succeeds during log recovery and without a quorum, so no startup probe is needed.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Holds back rolling updates and evictions until the node has rejoined its ISRs.
          readinessProbe:
            httpGet: {path: /insyncz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /mnt/shared/config, readOnly: true}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/kafka/secrets, readOnly: true}
            {{- end }}
            {{- if $discovers }}
            - {name: discovered, mountPath: /mnt/discovered, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "odradek.name" . }}
        {{- with .Values.tls.secretName }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 288 # 0440
        {{- end }}
        {{- if $discovers }}{{ include "odradek.discoveryVolumes" . | nindent 8 }}{{ end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # Claim templates are immutable, so Kubernetes rejects an upgrade that changes these.
        annotations:
          odradek/voters: {{ quote .Values.voters }}
          odradek/cluster-id: {{ include "odradek.clusterIdAnnotation" . | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
