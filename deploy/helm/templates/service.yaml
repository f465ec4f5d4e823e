apiVersion: v1
kind: Service
metadata:
  name: {{ include "odradek.name" . }}
  {{- include "odradek.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must resolve each other to become ready, and a node that is catching up serves clients.
  publishNotReadyAddresses: true
  selector:
    {{- include "odradek.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092}
    - {name: controller, port: 9093}
    - {name: internal, port: 9094}
    - {name: metrics, port: 9308}
