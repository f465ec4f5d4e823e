// Package recording writes the history of Kafka clients while they run. It keeps nothing in memory
// about an operation that has completed.
//
// It must never record a send as failed if the send may have taken effect.
package recording
