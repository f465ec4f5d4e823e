//go:build !linux

package clusterbench

import (
	"errors"
	"os"
)

// This file only lets the package compile: run.prepare rejects every system but Linux.

const directFlag = 0

func syncData(*os.File) error { return errors.ErrUnsupported }

func dropPages(*os.File) error { return errors.ErrUnsupported }

func countPages(*os.File) (cached, total int, _ error) { return 0, 0, errors.ErrUnsupported }
