{{- include "odradek.applyDefaults" . -}}
{{- $registry := .Values.registry }}
{{- if $registry.enabled }}
{{- if not (or .Values.sasl.enabled $registry.allowUnauthenticated) }}
{{- fail "registry.enabled would let every client change schemas; set sasl.enabled=true or registry.allowUnauthenticated=true" }}
{{- end }}
{{- if and .Values.sasl.enabled (not $registry.saslSecretName) }}
{{- fail "with sasl.enabled, the registry needs its own user; set registry.saslSecretName to a Secret with username and password" }}
{{- end }}
{{- if and $registry.saslSecretName (not .Values.sasl.enabled) }}
{{- fail "registry.saslSecretName requires sasl.enabled" }}
{{- end }}
{{- if not (or $registry.allowUnauthenticated $registry.httpsSecretName $registry.allowPlainHttp) }}
{{- fail "the registry would accept passwords without HTTPS; set registry.httpsSecretName, or registry.allowPlainHttp=true behind a proxy that terminates TLS" }}
{{- end }}
{{- include "odradek.checkClientSecrets" (list . "registry") }}
{{- $name := print (include "odradek.name" .) "-registry" }}
{{- $secrets := dict "ca" .Values.tls.secretName "client" $registry.clientSecretName "https" $registry.httpsSecretName "sasl" $registry.saslSecretName }}
{{- $scheme := empty $secrets.https | ternary "HTTP" "HTTPS" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  # A new pod cannot become ready while the brokers are stopped, and would block `helm upgrade --wait`.
  replicas: {{ if .Values.replicas }}{{ $registry.replicas }}{{ else }}0{{ end }}
  selector:
    matchLabels:
      {{- include "odradek.registrySelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "odradek.registrySelector" . | nindent 8 }}
        {{- include "odradek.podLabels" . | nindent 8 }}
    spec:
      {{- include "odradek.pod" . | nindent 6 }}
      {{- with include "odradek.existingServiceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels:
                    {{- include "odradek.registrySelector" $ | nindent 20 }}
            {{- end }}
      containers:
        - name: registry
          {{- include "odradek.container" . | nindent 10 }}
          command:
            - odradek
            - registry
            - --bootstrap={{ include "odradek.domain" . }}:9092
            - --listen=0.0.0.0:8081
            - --allow-host={{ include "odradek.serviceHosts" (list . $name) }}
            {{- include "odradek.securityFlags" (list $registry $secrets) | nindent 12 }}
            {{- if $secrets.sasl }}
            - --password-file=/mnt/sasl/password
            {{- end }}
            {{- with $registry.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $secrets.sasl }}
          env:
            - name: ODRADEK_USER
              valueFrom: {secretKeyRef: {name: {{ quote . }}, key: username}}
          {{- end }}
          ports:
            - {name: registry, containerPort: 8081}
          livenessProbe:
            httpGet: {path: /healthz, port: registry, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          # Succeeds once the schemas are loaded, and then also during an outage of the brokers.
          readinessProbe:
            httpGet: {path: /readyz, port: registry, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          # Keeps serving until the Service has stopped sending connections to the pod.
          lifecycle:
            preStop:
              exec: {command: [sh, -c, sleep 5]}
          resources: {{ toJson $registry.resources }}
          {{- include "odradek.secretMounts" $secrets | nindent 10 }}
      {{- include "odradek.secretVolumes" $secrets | nindent 6 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "odradek.registrySelector" . | nindent 4 }}
  ports:
    - {name: registry, port: 8081, targetPort: registry}
{{- if gt (int $registry.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "odradek.registrySelector" . | nindent 6 }}
{{- end }}
{{- end }}
