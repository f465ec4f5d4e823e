{{- include "odradek.applyDefaults" . -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "odradek.selector" . | nindent 14 }}
    - ports: [{port: internal}]
      from:
        - podSelector:
            matchLabels:
              {{- include "odradek.guardSelector" . | nindent 14 }}
    {{- if .Values.console.enabled }}
    - ports: [{port: client}]
      from:
        - podSelector:
            matchLabels:
              {{- include "odradek.consoleSelector" . | nindent 14 }}
    {{- end }}
    {{- if .Values.registry.enabled }}
    - ports: [{port: client}]
      from:
        - podSelector:
            matchLabels:
              {{- include "odradek.registrySelector" . | nindent 14 }}
    {{- end }}
    {{- if .Values.external.enabled }}
    - ports: [{port: external}]
      {{- with .Values.external.sourceRanges }}
      from:
        {{- range . }}
        - ipBlock: {cidr: {{ quote . }}}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{port: client}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.scrapers }}
    - ports: [{port: metrics}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- if .Values.console.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "odradek.name" . }}-console
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "odradek.consoleSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- with .Values.networkPolicy.console | default .Values.networkPolicy.clients }}
  ingress:
    - ports: [{port: console}]
      from: {{- toYaml . | nindent 8 }}
  {{- end }}
{{- end }}
{{- if .Values.registry.enabled }}
{{- $peers := .Values.networkPolicy.registry | default .Values.networkPolicy.clients | default list }}
{{- if .Values.console.enabled }}
{{- $console := dict "matchLabels" (include "odradek.consoleSelector" . | fromYaml) }}
{{- $peers = append $peers (dict "podSelector" $console) }}
{{- end }}
{{- /* The metrics share the API's port, so without authentication a scraper could change schemas. */}}
{{- if not .Values.registry.allowUnauthenticated }}
{{- $peers = concat $peers (.Values.networkPolicy.scrapers | default list) }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "odradek.name" . }}-registry
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "odradek.registrySelector" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- with $peers }}
  ingress:
    - ports: [{port: registry}]
      from: {{- toYaml . | nindent 8 }}
  {{- end }}
{{- end }}
{{- end }}
