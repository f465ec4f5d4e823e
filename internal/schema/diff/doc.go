// Package diff lays out schemas for reading, and compares two of them line by line. It does not
// parse them, so it also handles a schema that another registry accepted and we would not.
package diff
