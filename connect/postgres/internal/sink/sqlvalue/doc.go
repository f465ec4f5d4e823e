// Package sqlvalue converts connector values to PostgreSQL's text input format, and chooses the
// types of new columns.
//
// A logical type in the schema defines what a value means. Without one, the column's type does, by
// the conventions of Debezium's default settings. The server validates the resulting text.
package sqlvalue
