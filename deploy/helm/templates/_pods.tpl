{{/* The fields that all pods share. */}}
{{- define "odradek.pod" -}}
# Variables such as KAFKA_PORT, for a Service named kafka, would be read as settings.
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
priorityClassName: {{ quote .Values.priorityClassName }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "odradek.container" -}}
image: {{ print .Values.image.repository ":" .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "odradek.podLabels" -}}
{{- range $name, $_ := .Values.podLabels -}}
  {{- if hasKey (include "odradek.selector" $ | fromYaml) $name -}}
    {{- fail (printf "the chart selects pods by %s; remove it from podLabels" $name) -}}
  {{- end -}}
{{- end -}}
{{- with .Values.podLabels }}{{ toYaml . }}{{ end -}}
{{- end }}

{{/* The brokers' account, or nothing for the namespace's default. */}}
{{- define "odradek.serviceAccount" -}}
{{- $needed := or .Values.serviceAccount.create (include "odradek.discovers" .) -}}
{{- with .Values.serviceAccount.name }}{{ . }}{{ else }}{{ if $needed }}{{ include "odradek.name" . }}{{ end }}{{ end -}}
{{- end }}

{{/* The account if the chart does not create it. All pods use it, because it may have pull secrets. */}}
{{- define "odradek.existingServiceAccount" -}}
{{- if not .Values.serviceAccount.create }}{{ .Values.serviceAccount.name | default "" }}{{ end -}}
{{- end }}
