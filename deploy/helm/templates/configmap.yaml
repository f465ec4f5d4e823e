apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
data:
  server.properties: |
    {{- include "odradek.serverProperties" . | trim | nindent 4 }}
  client.properties: |
    {{- if .Values.tls.secretName }}
    security.protocol=SSL
    {{- include "odradek.properties" (include "odradek.keystore" . | fromYaml) | trim | nindent 4 }}
    {{- else }}
    security.protocol=PLAINTEXT
    {{- end }}
