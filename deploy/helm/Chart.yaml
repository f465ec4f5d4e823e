apiVersion: v2
name: odradek
description: A cluster of Odradek, a Kafka-compatible log broker
type: application
# The version of the chart. image.tag selects the version of Odradek.
version: 0.2.0
kubeVersion: ">=1.25.0-0"
