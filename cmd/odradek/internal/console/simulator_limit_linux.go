package console

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// limitChild sets resource limits on a child's memory and CPU time. The CPU limit also terminates a
// child that is orphaned because the console was killed.
func limitChild(pid int) error {
	for resource, most := range map[int]uint64{
		unix.RLIMIT_DATA: memoryBytesMax,
		unix.RLIMIT_CPU:  2 * uint64(runTimeout.Seconds()),
		unix.RLIMIT_CORE: 0,
	} {
		var inherited unix.Rlimit
		err := unix.Getrlimit(resource, &inherited)
		if most = min(most, inherited.Cur); err == nil {
			err = unix.Prlimit(pid, resource, &unix.Rlimit{Cur: most, Max: most}, nil)
		}
		if err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("set resource limits: %w", err)
		}
	}
	return nil
}
