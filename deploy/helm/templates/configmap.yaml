{{- include "odradek.applyDefaults" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
data:
  # For the scale-down guard of the next revision. replicas=0 stops brokers without removing them.
  brokers: {{ .Values.replicas | default (include "odradek.installedBrokers" .) | quote }}
  server.properties: |
    {{- include "odradek.serverProperties" . | trim | nindent 4 }}
  client.properties: |
    {{- if .Values.tls.secretName }}
    security.protocol=SSL
    {{- include "odradek.properties" (include "odradek.keystore" . | fromYaml) | trim | nindent 4 }}
    {{- else }}
    security.protocol=PLAINTEXT
    {{- end }}
