//go:build !linux

package pipe

import "os"

func openEnd(*os.File) writeEnd { return nil }
