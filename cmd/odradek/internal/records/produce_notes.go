package records

import (
	"fmt"
	"io"
	"sync/atomic"

	"odradek/core/base/units"
)

// notes collects the choices made about the input that the user may not expect. The fields are
// atomic because input is still being read after an interrupt.
type notes struct {
	binary, utf16, onlyCR, reordered, fewerPartitions atomic.Bool
	marks, crlf, blank, empty, tombstones, moved      atomic.Int64
}

// print writes the notes. If quiet, it writes only those about changed or omitted bytes.
func (n *notes) print(out io.Writer, quiet bool) {
	note := func(applies bool, text string) {
		if applies {
			fmt.Fprintf(out, "odradek: note: %s\n", text)
		}
	}
	count := func(counter *atomic.Int64, noun, format string) {
		note(counter.Load() > 0, fmt.Sprintf(format, units.Plural(counter.Load(), noun)))
	}
	note(n.utf16.Load(), "converted UTF-16 to UTF-8; --raw keeps the bytes")
	count(&n.marks, "line", "removed the byte-order mark of %s; --raw keeps it")
	count(&n.crlf, "line", "removed the CR at the end of %s; --raw keeps it")
	count(&n.blank, "blank line", "omitted %s; --tombstone sends an empty line as null")
	note(n.reordered.Load(), "the Protobuf keys have the bytes of Java and Python clients; for those "+
		"of Go clients and release 0.4, pass --"+orderFlag)
	if quiet {
		return
	}
	note(n.binary.Load(), "the input has binary data, which was not converted; if it is text, "+
		"save it as UTF-8")
	note(n.onlyCR.Load(), `the input is a single line; if CR ends its lines, use --delimiter '\r'`)
	count(&n.empty, "empty record", "blank lines became %s; --skip-blank omits them")
	count(&n.tombstones, "tombstone", `the input has %s ("value":null)`)
	remedy := "--keep-partitions prevents that"
	if n.fewerPartitions.Load() {
		remedy = "the topic has fewer partitions than the original"
	}
	count(&n.moved, "record", "the partition of %s differs from the exported one; "+remedy)
}
