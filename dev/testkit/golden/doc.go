// Package golden compares test output with a golden file in testdata. Run the test with
// -rewrite to update the file, then review the diff.
//
// Only tests may import it.
//
// Read golden.go.
package golden
