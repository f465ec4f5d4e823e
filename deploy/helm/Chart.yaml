apiVersion: v2
name: odradek
description: A cluster of Odradek, a Kafka-compatible log broker
type: application
version: 0.1.0
kubeVersion: ">=1.25.0-0"
