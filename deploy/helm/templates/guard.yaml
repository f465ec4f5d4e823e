{{- include "odradek.applyDefaults" . -}}
{{- if and .Values.scaleDownGuard .Values.replicas }}
{{- $name := include "odradek.name" . }}
{{- $installed := include "odradek.installedBrokers" . }}
{{- /* A rollback runs the hook as it was rendered for its target, so it cannot use $installed. */}}
{{- $hooks := list "rollback" }}
{{- if or (not $installed) (lt (int .Values.replicas) (int $installed)) }}
{{- $hooks = append $hooks "upgrade" }}
{{- end }}
{{- /* A Job is immutable, so `helm template | kubectl apply` needs a new name for each change. */}}
{{- $hash := list $name .Chart.Version .Values | toJson | sha256sum | trunc 8 }}
{{- range $hook := $hooks }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 43 $name }}-{{ eq $hook "upgrade" | ternary "scale-down" $hook }}-{{ $hash }}
  {{- include "odradek.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-{{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "odradek.guardSelector" . | nindent 8 }}
        {{- include "odradek.podLabels" . | nindent 8 }}
    spec:
      {{- include "odradek.pod" . | nindent 6 }}
      {{- with include "odradek.existingServiceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: guard
          {{- include "odradek.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              {{- .Files.Get "scale-down-guard.sh" | nindent 14 }}
          env:
            - name: WANTED
              value: {{ quote .Values.replicas }}
            - name: INSTALLED
              {{- if and $installed (eq $hook "upgrade") }}
              value: {{ quote $installed }}
              {{- else }}
              valueFrom: {configMapKeyRef: {name: {{ $name }}, key: brokers, optional: true}}
              {{- end }}
            {{- if eq $hook "rollback" }}
            - name: CANCEL_ROLLBACK
              value: kubectl -n {{ .Release.Namespace }} delete secret -l owner=helm,name={{ .Release.Name }},status=pending-rollback
            {{- end }}
            - name: POD_HOSTS
              value: "*.{{ include "odradek.domain" . }}"
            - name: IN_POD
              value: kubectl -n {{ .Release.Namespace }} exec {{ $name }}-0 --
            - name: ODRADEK_BOOTSTRAP
              value: {{ include "odradek.domain" . }}:9094
            - name: ODRADEK_COMMAND_CONFIG
              value: /mnt/shared/config/client.properties
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: "1", memory: 512Mi}
          volumeMounts:
            - {name: config, mountPath: /mnt/shared/config, readOnly: true}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/kafka/secrets, readOnly: true}
            {{- end }}
      # The hook sees the installed revision's objects. A missing one must not block a repair.
      volumes:
        - name: config
          configMap: {name: {{ $name }}, optional: true}
        {{- with .Values.tls.secretName }}
        - name: tls
          secret: {secretName: {{ quote . }}, defaultMode: 288, optional: true}
        {{- end }}
{{- end }}
{{- end }}
{{- end }}
