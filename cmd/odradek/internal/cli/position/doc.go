// Package position parses a position in a partition: earliest, latest, an offset, -N or @TIME.
package position
