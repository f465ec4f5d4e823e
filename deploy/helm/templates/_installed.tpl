{{/* These templates read the installed objects. Under `helm template`, every lookup is empty. */}}

{{/* The number of brokers before this revision, if it is known. */}}
{{- define "odradek.installedBrokers" -}}
{{- $name := include "odradek.name" . -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 -}}
{{- $running | default (lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "brokers" "") -}}
{{- end }}

{{/*
Rejects values that contradict the volumes. Kubernetes would reject such an upgrade only after Helm
has changed the ConfigMap. It would accept a reinstallation, in which new voters with empty volumes
can be a majority that never starts.
*/}}
{{- define "odradek.checkVolumes" -}}
{{- $name := include "odradek.name" . -}}
{{- $namespace := .Release.Namespace -}}
{{- $set := lookup "apps/v1" "StatefulSet" $namespace $name -}}
{{- $claim := dict -}}
{{- if $set -}}
  {{- $claim = first $set.spec.volumeClaimTemplates -}}
{{- else if .Values.scaleDownGuard -}}
  {{- $claim = lookup "v1" "PersistentVolumeClaim" $namespace (print "data-" $name "-0") -}}
{{- end -}}

{{- $voters := dig "metadata" "annotations" "odradek/voters" (toString .Values.voters) $claim -}}
{{- if ne $voters (toString .Values.voters) -}}
  {{- fail (printf "voters cannot change, and the volumes of %s were created with %s; set voters=%[2]s, or install a new cluster under another name" $name $voters) -}}
{{- end -}}
{{- $id := dig "metadata" "annotations" "odradek/cluster-id" (include "odradek.clusterIdAnnotation" .) $claim -}}
{{- if ne $id (include "odradek.clusterIdAnnotation" .) -}}
  {{- if eq $id (include "odradek.unsetClusterId" .) -}}
    {{- fail (printf "the volumes of %s were created without clusterId; remove that value, or install a new cluster under another name" $name) -}}
  {{- end -}}
  {{- fail (printf "the volumes of %s have another cluster ID; set clusterId=%s, or install a new cluster under another name" $name $id) -}}
{{- end -}}

{{- if and $claim (not $set) .Values.replicas -}}
  {{- $unused := printf "data-%s-%d" $name (int .Values.replicas) -}}
  {{- if lookup "v1" "PersistentVolumeClaim" $namespace $unused -}}
    {{- fail (printf "replicas=%d leaves out the volume claim %s of an earlier installation; raise replicas, or delete the claim if its broker was drained" (int .Values.replicas) $unused) -}}
  {{- end -}}
{{- end -}}
{{- end }}
