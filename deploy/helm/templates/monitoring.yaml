{{- include "odradek.applyDefaults" . -}}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - targetLabel: job
          replacement: {{ include "odradek.job" . }}
        # Unlike its address, a pod's name survives a restart.
        - targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name]
{{- end }}
{{- if and .Values.monitoring.podMonitor .Values.registry.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "odradek.name" . }}-registry
  {{- include "odradek.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "odradek.registrySelector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: registry
      {{- with .Values.registry.httpsSecretName }}
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
        serverName: {{ include "odradek.registryHost" $ }}
      {{- end }}
      relabelings:
        # The alerts treat each job that starts with "odradek" as a cluster of nodes.
        - targetLabel: job
          replacement: registry/{{ .Release.Namespace }}/{{ .Release.Name }}
{{- end }}
{{- if .Values.monitoring.rules }}
{{- if not .Values.monitoring.podMonitor }}
{{- fail "monitoring.rules requires monitoring.podMonitor, which sets the job label" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- $job := printf "job=%q" (include "odradek.job" .) }}
  {{- .Files.Get "monitoring/alerts.yaml" | replace "job=~\"odradek.*\"" $job | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "odradek.name" . }}-dashboard
  {{- include "odradek.metadata" . | nindent 2 }}
    grafana_dashboard: "1"
data:
  odradek.json: |
    {{- .Files.Get "monitoring/dashboard.json" | nindent 4 }}
{{- end }}
