// Package mm2 translates the properties file of a dedicated MirrorMaker 2 into connector
// configurations, with the precedence of Kafka's MirrorMakerConfig. It does no I/O and leaves
// references such as ${env:NAME} unresolved.
//
// Read translate.go first. See docs/guides/connectors/mirror.md.
package mm2
