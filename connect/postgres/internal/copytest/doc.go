// Package copytest tests one promise: with default settings, the copy of a database equals its
// source, or a table has stopped with a remedy that works. It has only tests.
//
// Each seed starts a broker and a worker from the binary in $ODRADEK_BIN, and performs random
// operations on a real PostgreSQL. A seed fixes the operations, but not their timing. `make
// connectors` runs the default seeds, and ODRADEK_SEED selects others, such as 7 or 1-200.
//
// Read copy_test.go first. tables_test.go changes and compares the tables, site_test.go runs the
// processes, and remedies_test.go lists the stops that are allowed.
package copytest
