package disk

import (
	"odradek/core/env"
	"odradek/sim/internal/disturbance"
)

// Harm counts the faults and edits applied to a disk, so that a checker can decide whether a
// program's failure is justified.
type Harm struct {
	// Errors counts the injected I/O errors that operations have returned.
	Errors int
	// Edits counts the files and directories that were replaced or removed from outside.
	Edits int
	// Flips counts the corrupted bytes.
	Flips int
}

// Harm returns the totals since the disk was created.
func (d *Disk) Harm() Harm { return d.harm }

// injectedError counts an I/O error and returns it.
func (d *Disk) injectedError() error {
	d.harm.Errors++
	d.disturb(disturbance.DiskError, 0)
	return env.ErrIO
}
