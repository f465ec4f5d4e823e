{{- include "odradek.applyDefaults" . -}}
{{- $name := include "odradek.name" . }}
{{- $account := include "odradek.serviceAccount" . }}
{{- if and $account (not (include "odradek.existingServiceAccount" .)) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $account }}
  {{- include "odradek.metadata" . | nindent 2 }}
  annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}
automountServiceAccountToken: false
{{- else if .Values.serviceAccount.annotations }}
{{- fail "serviceAccount.annotations requires serviceAccount.create" }}
{{- end }}

{{- $roles := list }}
{{- $metadata := include "odradek.metadata" . | fromYaml }}
{{- $external := .Values.external }}
{{- if or .Values.rack.enabled (and $external.enabled (eq $external.type "NodePort") (not $external.host)) }}
  {{- $global := dict "name" (print "odradek:" .Release.Namespace ":" $name) "labels" $metadata.labels }}
  {{- $roles = append $roles (dict "kind" "ClusterRole" "resource" "nodes" "metadata" $global) }}
{{- end }}
{{- if include "odradek.discoversAddress" . }}
  {{- $roles = append $roles (dict "kind" "Role" "resource" "services" "metadata" (set $metadata "name" $name)) }}
{{- end }}
{{- if .Values.serviceAccount.createRoles }}
{{- range $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}
metadata: {{- toYaml .metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [{{ .resource }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}Binding
metadata: {{- toYaml .metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ .kind }}, name: {{ quote .metadata.name }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $account }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
