// Package javaconfig classifies the settings of Kafka Connect's Java workers and clients as
// implemented, ignored or unsupported. It does no I/O.
//
// Read worker.go for worker properties files, and connector.go for what connector configs contain
// besides the settings of their plugin. See docs/reference/connectors.md.
package javaconfig
