{{- include "odradek.applyDefaults" . -}}
{{- $console := .Values.console }}
{{- if $console.enabled }}
{{- if and $console.service (not (or .Values.sasl.enabled $console.allowUnauthenticated)) }}
{{- fail "console.service would expose the console without sign-in; set sasl.enabled=true or console.allowUnauthenticated=true" }}
{{- end }}
{{- if and $console.service .Values.sasl.enabled (not (or $console.httpsSecretName $console.allowPlainHttp)) }}
{{- fail "console.service would accept passwords without HTTPS; set console.httpsSecretName, or console.allowPlainHttp=true behind a proxy that terminates TLS" }}
{{- end }}
{{- include "odradek.checkClientSecrets" (list . "console") }}
{{- $name := print (include "odradek.name" .) "-console" }}
{{- $secrets := dict "ca" .Values.tls.secretName "client" $console.clientSecretName "https" $console.httpsSecretName }}
{{- $registry := .Values.registry }}
{{- $usesRegistry := and $registry.enabled (not (contains "--registry-url" (toJson $console.extraArgs))) }}
{{- if $usesRegistry }}
{{- if and .Values.sasl.enabled (not (or $registry.allowUnauthenticated $registry.httpsSecretName)) }}
{{- fail "the console sends credentials to the registry only over HTTPS; set registry.httpsSecretName, or add --registry-url=https://PROXY to console.extraArgs" }}
{{- end }}
{{- $_ := set $secrets "registry-ca" $registry.httpsSecretName }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  # Sessions are kept in memory.
  replicas: 1
  selector:
    matchLabels:
      {{- include "odradek.consoleSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "odradek.consoleSelector" . | nindent 8 }}
        {{- include "odradek.podLabels" . | nindent 8 }}
      annotations:
        # A console that has required sign-in does so until it restarts.
        odradek/sasl: {{ quote .Values.sasl.enabled }}
    spec:
      {{- include "odradek.pod" . | nindent 6 }}
      {{- with include "odradek.existingServiceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      containers:
        - name: console
          {{- include "odradek.container" . | nindent 10 }}
          command:
            - odradek
            - console
            - --bootstrap={{ include "odradek.domain" . }}:9092
            - --listen={{ if $console.service }}0.0.0.0{{ else }}127.0.0.1{{ end }}:8080
            - --allow-host={{ include "odradek.serviceHosts" (list . $name) }}
            {{- with $console.publicUrl }}
            - {{ print "--public-url=" . | quote }}
            {{- end }}
            {{- with $console.trustedProxies }}
            - {{ join "," . | print "--trusted-proxy=" | quote }}
            {{- end }}
            - --read-only={{ $console.readOnly }}
            - --simulator=false
            {{- if and $console.clientSecretName (not $console.service) }}
            # Only a port-forward reaches the pod's loopback address.
            - --allow-unauthenticated
            {{- end }}
            {{- include "odradek.securityFlags" (list $console $secrets) | nindent 12 }}
            {{- if $usesRegistry }}
            - --registry-url={{ include "odradek.registryUrl" . }}
            {{- if $registry.httpsSecretName }}
            - --registry-tls-ca=/mnt/registry-ca/ca.crt
            {{- end }}
            {{- end }}
            {{- with $console.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: console, containerPort: 8080}
          {{- if $console.service }}
          # Independent of the brokers, because the console is needed most during an outage.
          readinessProbe:
            tcpSocket: {port: console}
          {{- end }}
          resources: {{ toJson $console.resources }}
          {{- include "odradek.secretMounts" $secrets | nindent 10 }}
      {{- include "odradek.secretVolumes" $secrets | nindent 6 }}
{{- if $console.service }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "odradek.consoleSelector" . | nindent 4 }}
  ports:
    - {name: console, port: 8080, targetPort: console}
{{- end }}
{{- end }}
