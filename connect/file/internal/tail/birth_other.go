//go:build !linux

package tail

import "os"

// inodeTimes returns zeros, which mean that the times are unknown.
func inodeTimes(*os.File) (born, renamed int64) { return 0, 0 }
