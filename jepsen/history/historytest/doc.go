// Package historytest checks the files that the writers of histories produce in tests.
package historytest
