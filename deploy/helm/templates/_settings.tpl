{{- define "odradek.voters" -}}
{{- range $id := until (int .Values.voters) -}}
{{ if $id }},{{ end }}{{ $id }}@{{ include "odradek.name" $ }}-{{ $id }}.{{ include "odradek.domain" $ }}:9093
{{- end -}}
{{- end }}

{{- define "odradek.lostVoters" -}}
{{- $lost := .Values.recovery.lostVoters | default list -}}
{{- range $lost -}}
  {{- if ge (int .) (int $.Values.voters) -}}
    {{- fail (printf "recovery.lostVoters has %d, which is not a voter; list only ordinals below %d" (int .) (int $.Values.voters)) -}}
  {{- end -}}
{{- end -}}
{{- if eq (len $lost) (int .Values.voters) -}}
  {{- fail "recovery.lostVoters leaves no voter to recover from; restore a backup instead" -}}
{{- else if and $lost (le (mul 2 (len $lost)) (int .Values.voters)) -}}
  {{- fail "recovery.lostVoters is for the loss of a majority; remove it, and pods with empty volumes rejoin by themselves" -}}
{{- end -}}
{{- join "," $lost -}}
{{- end }}

{{/* The key and certificates of a node, and of the CLI in its pod. */}}
{{- define "odradek.keystore" -}}
ssl.keystore.location: /etc/kafka/secrets/tls.crt
ssl.key.location: /etc/kafka/secrets/tls.key
ssl.truststore.location: /etc/kafka/secrets/ca.crt
{{- end }}

{{- define "odradek.tieredStorage" -}}
{{- $store := .Values.tieredStorage -}}
{{- if hasPrefix "file://" $store.url -}}
  {{- $path := print (trimPrefix "file://" $store.url | clean) "/" -}}
  {{- $mounted := and (le (int .Values.replicas) 1) (hasPrefix "/var/lib/kafka/data/" $path) -}}
  {{- range .Values.extraVolumeMounts -}}
    {{- $mounted = or $mounted (hasPrefix (print (clean .mountPath) "/") $path) -}}
  {{- end -}}
  {{- if not $mounted -}}
    {{- fail "a file URL in tieredStorage.url must be on a volume that all pods share; add it to extraVolumeMounts" -}}
  {{- end -}}
{{- else if and (not $store.url) (or $store.endpoint $store.region $store.secretName) -}}
  {{- fail "tieredStorage.endpoint, region and secretName require tieredStorage.url" -}}
{{- end -}}
{{- range $name, $value := dict "url" $store.url "s3.endpoint" $store.endpoint "s3.region" $store.region }}
{{- with $value }}
remote.storage.{{ $name }}: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Settings that config cannot override. */}}
{{- define "odradek.managed" -}}
{{- $internal := ternary "PLAINTEXT" "SSL" (empty .Values.tls.secretName) -}}
{{- $client := ternary "SASL_SSL" $internal .Values.sasl.enabled -}}
controller.listener.names: CONTROLLER
inter.broker.listener.name: INTERNAL
listener.security.protocol.map: CLIENT:{{ $client }},CONTROLLER:{{ $internal }},INTERNAL:{{ $internal }}
{{- if .Values.external.enabled }},EXTERNAL:{{ $client }}{{ end }}
# A subdirectory, because the root of a volume may contain lost+found.
log.dirs: /var/lib/kafka/data/log
metrics.listener: ":9308"
{{- include "odradek.tieredStorage" . }}
{{- if .Values.tls.secretName }}
{{ include "odradek.keystore" . }}
ssl.client.auth: required
listener.name.client.ssl.client.auth: {{ .Values.tls.clientAuth }}
{{- if .Values.external.enabled }}
listener.name.external.ssl.client.auth: {{ .Values.tls.clientAuth }}
{{- end }}
{{- else if or .Values.sasl.enabled (ne .Values.tls.clientAuth "none") }}
{{- fail "sasl.enabled and tls.clientAuth require tls.secretName" }}
{{- end }}
{{- end }}

{{/* This must not depend on replicas, or scaling would restart every pod. */}}
{{- define "odradek.serverProperties" -}}
{{- $managed := include "odradek.managed" . | fromYaml -}}
{{- $perPod := list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "controller.quorum.voters" -}}
{{- if .Values.rack.enabled }}{{ $perPod = append $perPod "broker.rack" }}{{ end -}}
{{- $settings := dict -}}
{{- /* This has no effect until a recovery makes the quorum dynamic. */ -}}
{{- $_ := set $settings "controller.quorum.auto.join.enable" true -}}
{{- range $name, $value := .Values.config -}}
  {{- if or (hasKey $managed $name) (has $name $perPod) -}}
    {{- fail (printf "the chart sets %s; remove it from config" $name) -}}
  {{- end -}}
  {{- $_ := set $settings $name $value -}}
  {{- /* Keys are sorted, so an explicit setting of the external listener replaces this copy. */ -}}
  {{- if and $.Values.external.enabled (hasPrefix "listener.name.client." $name) -}}
    {{- $_ := set $settings (replace "listener.name.client." "listener.name.external." $name) $value -}}
  {{- end -}}
{{- end -}}
{{- $superUsers := or (get $settings "super.users") (contains "_SUPER_USERS" (toJson .Values.extraEnv)) -}}
{{- if and (get $settings "authorizer.class.name") (not $superUsers) (gt (int .Values.replicas) 1) -}}
  {{- fail "an authorizer requires the nodes' principal in super.users, or they cannot form a cluster" -}}
{{- end -}}
{{- include "odradek.properties" $managed -}}
{{- include "odradek.properties" $settings -}}
{{- end }}

{{/* Formats a map as properties. toJson prints large numbers without an exponent. */}}
{{- define "odradek.properties" -}}
{{- range $name, $value := . }}
{{ $name }}={{ if kindIs "string" $value }}{{ $value | replace "\\" "\\\\" | replace "\n" "\\n" }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}
{{- end }}
