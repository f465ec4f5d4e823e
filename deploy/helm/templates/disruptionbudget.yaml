apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
