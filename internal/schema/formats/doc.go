// Package formats parses a schema of any format.
package formats
