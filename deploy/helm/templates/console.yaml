{{- include "odradek.applyDefaults" . -}}
{{- $console := .Values.console }}
{{- if $console.enabled }}
{{- if and $console.service (not (or .Values.sasl.enabled $console.allowUnauthenticated)) }}
{{- fail "console.service would expose the console without sign-in; set sasl.enabled=true or console.allowUnauthenticated=true" }}
{{- end }}
{{- if and $console.service .Values.sasl.enabled (not (or $console.httpsSecretName $console.allowPlainHttp)) }}
{{- fail "console.service would accept passwords without HTTPS; set console.httpsSecretName, or console.allowPlainHttp=true behind a proxy that terminates TLS" }}
{{- end }}
{{- if and (eq .Values.tls.clientAuth "required") (not $console.clientSecretName) }}
{{- fail "with tls.clientAuth=required, the console needs a certificate; set console.clientSecretName" }}
{{- end }}
{{- if and $console.clientSecretName (eq .Values.tls.clientAuth "none") }}
{{- fail "console.clientSecretName requires tls.clientAuth" }}
{{- end }}
{{- if and .Values.tls.secretName (has .Values.tls.secretName (list $console.clientSecretName $console.httpsSecretName)) }}
{{- fail "the console must not have the nodes' key; give it another Secret than tls.secretName" }}
{{- end }}
{{- $name := print (include "odradek.name" .) "-console" }}
{{- $qualified := print $name "." .Release.Namespace }}
{{- $hosts := list $name $qualified (print $qualified ".svc") (print $qualified ".svc." .Values.clusterDomain) }}
{{- $secrets := dict "ca" .Values.tls.secretName "client" $console.clientSecretName "https" $console.httpsSecretName }}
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
            - --allow-host={{ join "," $hosts }}
            {{- with $console.publicUrl }}
            - {{ print "--public-url=" . | quote }}
            {{- end }}
            {{- with $console.trustedProxies }}
            - {{ join "," . | print "--trusted-proxy=" | quote }}
            {{- end }}
            - --read-only={{ $console.readOnly }}
            - --simulator=false
            {{- if $console.allowUnauthenticated }}
            - --allow-unauthenticated
            {{- end }}
            {{- if $console.allowPlainHttp }}
            - --allow-plain-http
            {{- end }}
            {{- if $secrets.ca }}
            - --tls-ca=/mnt/ca/ca.crt
            {{- end }}
            {{- if $secrets.client }}
            - --tls-cert=/mnt/client/tls.crt
            - --tls-key=/mnt/client/tls.key
            {{- end }}
            {{- if $secrets.https }}
            - --https-cert=/mnt/https/tls.crt
            - --https-key=/mnt/https/tls.key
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
          volumeMounts:
            {{- range $volume, $secret := $secrets }}{{ if $secret }}
            - {name: {{ $volume }}, mountPath: /mnt/{{ $volume }}, readOnly: true}
            {{- end }}{{ end }}
      volumes:
        {{- range $volume, $secret := $secrets }}{{ if $secret }}
        - name: {{ $volume }}
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 288 # 0440
            {{- if eq $volume "ca" }}
            items: [{key: ca.crt, path: ca.crt}]
            {{- end }}
        {{- end }}{{ end }}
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
