package diskio

import (
	"errors"
	"fmt"

	"odradek/core/env"
)

// Descriptors describes a directory's use of file descriptors.
type Descriptors struct {
	// Open is the number of open files in all directories that share the limit. Limit is
	// Options.FilesMax.
	Open, Limit int64
	// Exhaustions counts this directory's calls that have failed with env.ErrNoDescriptors.
	Exhaustions int64
}

// Descriptors returns the current use of file descriptors.
func (d *Directory) Descriptors() Descriptors {
	return Descriptors{d.files.Load(), d.options.FilesMax, d.exhaustions.Load()}
}

// checkFilesMax fails if no further file may be created.
func (d *Directory) checkFilesMax() error {
	if limit := d.options.FilesMax; limit > 0 && d.files.Load() >= limit {
		return d.openError(fmt.Errorf("%w (the log directories may have %d files open)",
			env.ErrNoDescriptors, limit))
	}
	return nil
}

// openError classifies the error of a call that needs a descriptor. It counts and reports
// descriptor exhaustion.
func (d *Directory) openError(err error) error {
	if err = classify(err); errors.Is(err, env.ErrNoDescriptors) {
		if d.exhaustions.Add(1); d.options.NoDescriptors != nil {
			d.options.NoDescriptors(err)
		}
	}
	return err
}

// deletedDivisor limits the deleted files that are still open to 1/deletedDivisor of
// Options.FilesMax.
const deletedDivisor = 32

// mayHoldDeleted reports whether another deleted file may stay open until a worker has freed its
// blocks. If not, the blocks are freed on the caller's thread.
func (d *Directory) mayHoldDeleted() bool {
	limit := d.options.FilesMax
	return limit == 0 || d.reclaimer.open.Load() <= limit/deletedDivisor
}
