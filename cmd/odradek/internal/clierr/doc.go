// Package clierr turns the errors of Kafka clients and of package admin into messages and hints.
// It is separate from package cli, so that odradekd links no client library.
package clierr
