// Package selfheal validates and applies an operator's changes to self-healing, and describes its
// status in words, for the CLI and the console.
//
// Every change starts from Open, which fails for a cluster without a healer: Apache Kafka would
// store the settings and ignore them. Read healer.go first. See docs/operate/scale.md.
package selfheal
