//go:build !linux

package bench

import (
	"errors"
	"os"
)

// This file only lets the package compile: clusterRun.prepare rejects every system but Linux.

const directFlag = 0

func syncData(*os.File) error { return errors.ErrUnsupported }

func dropPages(*os.File) error { return errors.ErrUnsupported }

func countPages(*os.File) (cached, total int, _ error) { return 0, 0, errors.ErrUnsupported }
