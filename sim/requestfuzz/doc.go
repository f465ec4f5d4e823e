// Package requestfuzz fills and traverses kmsg messages by reflection, for fuzzers.
//
// A [Filler] generates a message. [Walk] finds the fields of an existing one, to mutate or check
// them. Each fuzzer supplies its own values, probabilities and random source.
//
// Both visit fields in declaration order, depth first. That is the order of a fuzzer's random
// choices, so changing it changes what every simulator seed does.
package requestfuzz
