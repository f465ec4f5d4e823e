//go:build !linux

package groups

import (
	"errors"
	"os"
)

// anonymousFile returns an empty temporary file that has no name.
func anonymousFile() (*os.File, error) {
	file, err := os.CreateTemp("", "odradek-job-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
