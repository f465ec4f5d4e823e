package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
)

// readLines reads a JSON Lines file. It skips partial lines, which a killed process may have left.
// A missing file is treated as empty.
func readLines[T any](name string) ([]T, error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var values []T
	for line := range bytes.Lines(text) {
		var value T
		if json.Unmarshal(line, &value) == nil {
			values = append(values, value)
		}
	}
	return values, nil
}

// appendLine appends a value to a JSON Lines file.
func appendLine(file *os.File, value any) error {
	line, err := json.Marshal(value)
	if err != nil {
		return err
	}
	// Start with a newline, in case a killed process left a partial line at the end of the file.
	_, err = file.Write(append(append([]byte("\n"), line...), '\n'))
	return err
}

// openLines opens a file for appendLine.
func openLines(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
}
