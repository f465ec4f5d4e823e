// Package sqlvalue converts connector values to PostgreSQL's text input format, and chooses the
// types of new columns.
//
// A logical type in the schema defines what a value means. Without a logical type, the meaning
// follows from the column's type and Debezium's default settings. The server validates the
// resulting text.
package sqlvalue
