// Package decode implements --decode, which converts keys and values in a schema registry's wire
// formats to JSON.
package decode
