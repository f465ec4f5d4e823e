// Package toolflags lets produce and consume accept the flags of Kafka's console tools and of rpk.
// These flags are hidden from the help. Plain aliases are in package spellings.
package toolflags
