package diskio

import (
	"errors"
	"fmt"

	"odradek/core/env"
)

// Descriptors describes a directory's use of file descriptors.
type Descriptors struct {
	// Open is the number of open files in all directories that share the limit, Options.FilesMax.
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
	if most := d.options.FilesMax; most > 0 && d.files.Load() >= most {
		return d.openError(fmt.Errorf("%w (the log directories may have %d files open)",
			env.ErrNoDescriptors, most))
	}
	return nil
}

// openError classifies the error of a call that needs a descriptor, and reports a lack of them.
func (d *Directory) openError(err error) error {
	if err = classify(err); errors.Is(err, env.ErrNoDescriptors) {
		if d.exhaustions.Add(1); d.options.NoDescriptors != nil {
			d.options.NoDescriptors(err)
		}
	}
	return err
}

// deletedPart is the part of Options.FilesMax that may refer to deleted files.
const deletedPart = 32

// mayHoldDeleted reports whether another deleted file may stay open until a worker has freed its
// blocks. Otherwise the caller has to free them itself.
func (d *Directory) mayHoldDeleted() bool {
	most := d.options.FilesMax
	return most == 0 || d.reclaimer.open.Load() <= most/deletedPart
}
