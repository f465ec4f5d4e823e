{{/* Not empty if the values leave the external host or port to Kubernetes. */}}
{{- define "odradek.discoversAddress" -}}
{{- with .Values.external -}}
{{- if and .enabled (not (and .host (or .firstNodePort (eq .type "LoadBalancer")))) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* Not empty if a pod needs the Kubernetes API to start. */}}
{{- define "odradek.discovers" -}}
{{- if or .Values.rack.enabled (include "odradek.discoversAddress" .) }}true{{ end -}}
{{- end }}

{{/* Only this container has an API token. Kubernetes retries it until it succeeds. */}}
{{- define "odradek.discoveryContainer" -}}
- name: discover
  {{- include "odradek.container" . | nindent 2 }}
  command:
    - sh
    - -ec
    - |
      {{- if .Values.rack.enabled }}
      odradek kubernetes label {{ .Values.rack.topologyKey }} \
        --node "$NODE_NAME" --credentials /mnt/api >/mnt/discovered/rack
      {{- end }}
      {{- if include "odradek.discoversAddress" . }}
      odradek kubernetes address "$POD_NAME" --host "{{ replace "{id}" "${POD_NAME##*-}" .Values.external.host }}" \
        --node "$NODE_NAME" --credentials /mnt/api >/mnt/discovered/address
      {{- end }}
  env:
    - name: POD_NAME
      valueFrom: {fieldRef: {fieldPath: metadata.name}}
    - name: NODE_NAME
      valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
  # The broker's resources, which keep the pod's QoS class and add nothing to its requests.
  resources: {{ toJson .Values.resources }}
  volumeMounts:
    - {name: discovered, mountPath: /mnt/discovered}
    - {name: kubernetes-api, mountPath: /mnt/api, readOnly: true}
{{- end }}

{{- define "odradek.discoveryVolumes" -}}
- name: discovered
  emptyDir: {}
- name: kubernetes-api
  projected:
    sources:
      - serviceAccountToken: {path: token}
      - configMap: {name: kube-root-ca.crt}
      - downwardAPI:
          items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
{{- end }}
