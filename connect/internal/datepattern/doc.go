// Package datepattern formats and parses times with Java's date patterns, such
// as yyyy-MM-dd'T'HH:mm. Names are English, and Y is the calendar year, like y.
package datepattern
