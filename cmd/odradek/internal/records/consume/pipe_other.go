//go:build !linux

package consume

import "os"

func openPipeEnd(*os.File) pipeEnd { return nil }
