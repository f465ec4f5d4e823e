//go:build !linux

package cli

import "os"

// lineBytesMax returns 0, because the limit of this system's terminals is not known.
func lineBytesMax(*os.File) int { return 0 }
