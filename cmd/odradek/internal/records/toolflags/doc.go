// Package toolflags lets produce and consume accept the flags of Kafka's console tools and of rpk.
// The help only names these flags. Plain aliases are in package spellings.
package toolflags
