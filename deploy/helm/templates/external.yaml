{{- include "odradek.applyDefaults" . -}}
{{- $external := .Values.external }}
{{- if $external.enabled }}
{{- $balanced := eq $external.type "LoadBalancer" }}
{{- /* A fixed host may lead to any machine, which then forwards and hides the client's address. */}}
{{- $forwarded := and (not $balanced) $external.host }}
{{- if not (or .Values.sasl.enabled (eq .Values.tls.clientAuth "required") $external.allowUnauthenticated) }}
{{- fail "external.enabled would expose the cluster without authentication; set tls.secretName with sasl.enabled=true or tls.clientAuth=required, or set external.allowUnauthenticated=true" }}
{{- end }}
{{- if and $balanced $external.host (not (contains "{id}" $external.host)) (gt (int .Values.replicas) 1) }}
{{- fail "each load balancer needs its own name; put {id} in external.host, as in kafka-{id}.example.com" }}
{{- end }}
{{- if and $balanced $external.firstNodePort }}
{{- fail "external.firstNodePort requires external.type=NodePort" }}
{{- end }}
{{- if and $external.sourceRanges (not $balanced) (or $forwarded (not .Values.networkPolicy.enabled)) }}
{{- fail "node ports enforce external.sourceRanges only with networkPolicy.enabled and without external.host; change those, or remove the ranges and use a firewall" }}
{{- end }}
{{- /* A stopped cluster keeps its Services, and with them its addresses. */}}
{{- range $id := until (int (.Values.replicas | default (include "odradek.installedBrokers" .))) }}
{{- $pod := print (include "odradek.name" $) "-" $id }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}
  {{- include "odradek.metadata" $ | nindent 2 }}
    app.kubernetes.io/component: external
  annotations: {{ $external.annotations | default dict | toJson | replace "{id}" (toString $id) }}
spec:
  type: {{ $external.type }}
  externalTrafficPolicy: {{ if $forwarded }}Cluster{{ else }}Local{{ end }}
  # A node that is catching up is not ready, but may lead partitions.
  publishNotReadyAddresses: true
  {{- if and $balanced $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson $external.sourceRanges }}
  {{- end }}
  selector:
    {{- include "odradek.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- with $external.firstNodePort }}
      nodePort: {{ add . $id }}
      {{- end }}
{{- end }}
{{- end }}
