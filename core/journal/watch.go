package journal

import (
	"fmt"
	"slices"

	"odradek/core/env"
)

// Watch checks that a restart would find the journal, and calls done with the result. It does not
// block. If only some files are gone, they are released like corrupt ones, and done gets their
// names. If the journal as a whole is gone, as it is with its log directory, done gets an error.
func (j *Journal) Watch(done func(released []string, err error)) {
	const bases = 2
	watched := []env.WatchedFile{{Name: baseName, Size: baseHeaderSize},
		{Name: baseCopyName, Size: baseHeaderSize}}
	files := j.filesInUse()
	for _, f := range files {
		watched = append(watched, env.WatchedFile{Name: f.name, File: f.file, Size: f.size})
	}
	j.disk.CheckFiles(watched, func(found []error) {
		switch {
		case j.closed || j.failed != nil:
			done(nil, nil)
		case !slices.Contains(found[:bases], nil):
			done(nil, fmt.Errorf("%s %w", baseName, found[0]))
		default:
			done(j.releaseGone(files, found[bases:]))
		}
	})
}

func (j *Journal) filesInUse() []*journalFile {
	return slices.Concat(j.used, []*journalFile{j.current}, j.ready)
}

// releaseGone abandons the files for which found has an error, unless that leaves none.
func (j *Journal) releaseGone(files []*journalFile, found []error) (released []string, _ error) {
	if at := slices.Index(files, j.current); at >= 0 && !slices.Contains(found, nil) {
		return nil, fmt.Errorf("%s %w", j.current.name, found[at])
	}
	for i, f := range files {
		if found[i] == nil || f.lost {
			continue
		}
		// abandon rejects a file that the journal has removed itself.
		if j.abandon(f) {
			f.lost = true
			released = append(released, f.name)
		}
	}
	return released, nil
}
