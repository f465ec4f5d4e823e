package memlimit

import (
	"fmt"
	"io/fs"
	"os"
)

// MachineBytes returns the machine's physical memory, or 0 on systems other than Linux.
func MachineBytes() int64 { return machineBytes(os.DirFS("/")) }

func machineBytes(root fs.FS) int64 {
	var kibibytes int64
	if _, err := fmt.Sscanf(read(root, "/proc/meminfo"), "MemTotal: %d kB", &kibibytes); err != nil {
		return 0
	}
	return kibibytes << 10
}
