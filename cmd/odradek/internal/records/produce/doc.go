// Package produce implements `odradek produce`: write the lines of a file or of stdin as records.
package produce
