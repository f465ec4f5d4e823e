package herder

import (
	"fmt"
	"strings"

	"odradek/connect/internal/control"
)

// These bound the failed parts in a status.
const (
	listedPartsMax = 50
	partBytesMax   = 2 << 10
)

// FailPart lists a part as failed, or replaces its cause, which must contain no secrets.
func (t *Task) FailPart(p control.Part) {
	t.locked(func() { t.parts.Put(p.Name, p); t.report.partsChanged = true })
}

// RecoverPart reverts FailPart.
func (t *Task) RecoverPart(name string) {
	t.locked(func() { t.parts.Delete(name); t.report.partsChanged = true })
}

// HaltPart stores a part's halt for all later tasks of the connector.
func (t *Task) HaltPart(name, cause string) {
	h := halt{t.Index, name, shorten(cause, partBytesMax)}
	t.locked(func() { t.report.halts = append(t.report.halts, h) })
}

// HaltedParts returns the parts whose halts were stored before the latest Confirm.
func (t *Task) HaltedParts() (parts []control.Part) {
	t.locked(func() {
		for _, h := range t.halts {
			if h.Part != "" {
				parts = append(parts, control.Part{Name: h.Part, Error: h.Cause, Halted: true})
			}
		}
	})
	return parts
}

// listParts returns the first failed parts, and the task's error with a line for each. The caller
// holds the mutex.
func (t *Task) listParts() (listed []control.Part, trace string) {
	var lines []string
	if t.parts.Len() > 1 {
		lines = append(lines, fmt.Sprintf("%d parts have failed:", t.parts.Len()))
	}
	for _, p := range t.parts.Entries() {
		if len(listed) == listedPartsMax {
			break
		}
		p.Name, p.Error = shorten(p.Name, partBytesMax), shorten(p.Error, partBytesMax)
		listed, lines = append(listed, p), append(lines, p.Name+": "+p.Error)
	}
	return listed, shorten(strings.Join(lines, "\n"), errorBytesMax)
}
