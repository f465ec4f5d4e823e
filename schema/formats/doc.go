// Package formats parses, lays out and compares schemas of any format. Read formats.go first.
package formats
