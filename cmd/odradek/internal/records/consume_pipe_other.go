//go:build !linux

package records

import "os"

func openPipeEnd(*os.File) pipeEnd { return nil }
