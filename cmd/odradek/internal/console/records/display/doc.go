// Package display turns the bytes of a key, value or header into styled text, and searches them.
//
// It never parses a JSON number or builds a JSON object, so 64-bit integers, key order and
// duplicate keys appear as stored. Characters that are invisible or reorder text appear as marked
// escapes. The output is plain text, not HTML; its size is bounded and it never aliases the input.
package display
