package checker

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"odradek/core/base/readable"
)

// Limits that keep a drawing readable.
const (
	excerptClaims   = 60
	faultsMax       = 6
	listedFaultsMax = 2000
	contextMax      = 40
)

// figure is one drawing by Porcupine.
type figure struct {
	*problem
	context []*operation
	// shown holds the offsets that the labels of long reads keep.
	shown map[int64]bool

	// Caption holds paragraphs that explain the drawing.
	Caption []string
	// Rows names the rows, and Moments the times, which Porcupine only numbers.
	Rows    []string
	Moments map[int64]string
}

func counterexampleFigure(anomaly Anomaly) *figure {
	proof := anomaly.evidence
	f := &figure{problem: proof.problem(), shown: map[int64]bool{}}
	f.context = proof.context[:min(len(proof.context), contextMax)]
	for _, read := range proof.reads {
		if i := disorder(read); i > 0 {
			f.shown[read.records[i-1].offset] = true
			f.shown[read.records[i].offset] = true
		}
		for _, e := range proof.entries {
			// Show the record at the offset, or else those around the gap.
			i, found := slices.BinarySearchFunc(read.records, e.offset, compareOffset)
			if i < len(read.records) {
				f.shown[read.records[i].offset] = true
			}
			if !found && i > 0 {
				f.shown[read.records[i-1].offset] = true
			}
		}
	}
	f.note("%s in %s: %s.", anomaly.Name, anomaly.Partition, anomaly.Message)
	size := fmt.Sprintf("%d of %s", len(proof.operations()), plural(f.run.operations, "operation"))
	if anomaly.Nonlinearizable {
		f.note("Minimal counterexample, %s. Porcupine finds no order that a log allows. "+
			"The states list only the records concerned.", size)
	} else {
		f.note("The evidence, %s. This guarantee is outside Porcupine's model, "+
			"so no step is marked as invalid.", size)
	}
	return f
}

// excerptFigure draws the claims around one, in the order of the log.
func (a *analysis) excerptFigure(center int) *figure {
	first := max(0, min(center-excerptClaims/2, len(a.claims)-excerptClaims))
	last := min(first+excerptClaims, len(a.claims))
	f := &figure{problem: &problem{analysis: a}}
	length := 0
	for _, c := range a.claims[:first] {
		length += len(c.appended)
		f.initial.end = max(f.initial.end, c.reach)
	}
	f.initial.log = a.log[:length]
	for i := first; i < last; i++ {
		f.members = append(f.members, &a.claims[i])
	}
	f.note("%s: %d of its %d appends and reads. Operations without a known effect are left out.",
		a.title, last-first, len(a.claims))
	f.lookAhead()
	if f.solve() != porcupine.Ok {
		f.initial.limits = nil // show the step that fails, not the one that leads to it
	}
	return f
}

func (f *figure) note(format string, args ...any) {
	f.Caption = append(f.Caption, readable.Escape(fmt.Sprintf(format, args...), ""))
}

// draw writes Porcupine's page, and sets Rows and Moments.
func (f *figure) draw(out io.Writer) error {
	ops := f.operations()
	for _, op := range f.context {
		ops = append(ops, porcupine.Operation{
			Input: &claim{op: op}, Call: int64(op.call), Return: int64(op.ret),
		})
	}
	ops[0].Call = -2
	ops[0].Return = -1
	f.arrange(ops)
	steps := ops[:len(f.members)+1]
	annotations := f.faultAnnotations(ops[1:])
	for _, box := range ops[len(steps):] {
		op := box.Input.(*claim).op
		annotations = append(annotations, porcupine.Annotation{
			ClientId: box.ClientId, Start: box.Call, End: box.Return,
			Description: readable.Escape(f.label(op, nil), ""), Details: f.span(op.call, op.ret),
		})
	}
	_, info := porcupine.CheckOperationsVerbose(f.model(), steps, 0)
	if f.stepsLeft < 0 {
		f.note("The search for this drawing was cut short, so a longer valid order may exist.")
	}
	info.AddAnnotations(annotations)
	model := f.model()
	f.stepsLeft = int(never) // Visualize replays the steps, and requires that they succeed
	// Porcupine inserts an operation's description as text, but a state's as HTML.
	model.DescribeOperation = func(input, _ any) string {
		return readable.Escape(f.describeClaim(input.(*claim)), "")
	}
	model.DescribeState = func(s any) string { return html.EscapeString(f.describeState(s.(*state))) }
	return porcupine.Visualize(model, info, out)
}

// rows assigns intervals to named rows, so that no two in a row overlap.
type rows struct {
	names []string
	ends  []int64
}

// place returns the row for an interval. Those of one name must come in the order of their starts.
func (r *rows) place(name string, from, to int64) int {
	for i := range r.names {
		if r.names[i] == name && r.ends[i] < from {
			r.ends[i] = to
			return i
		}
	}
	r.names = append(r.names, name)
	r.ends = append(r.ends, to)
	return len(r.names) - 1
}

func (f *figure) arrange(ops []porcupine.Operation) {
	nameOf := func(box *porcupine.Operation) string {
		switch c := box.Input.(*claim); {
		case c == nil:
			return ""
		case c.op == nil:
			return "other producer"
		default:
			return readable.Escape(f.client(c.op), "")
		}
	}
	boxes := make([]*porcupine.Operation, len(ops))
	for i := range ops {
		boxes[i] = &ops[i]
	}
	slices.SortStableFunc(boxes, func(x, y *porcupine.Operation) int {
		return cmp.Or(cmp.Compare(nameOf(x), nameOf(y)), cmp.Compare(x.Call, y.Call))
	})
	var clients rows
	f.Moments = map[int64]string{}
	for _, box := range boxes {
		box.ClientId = clients.place(nameOf(box), box.Call, box.Return)
		f.Moments[box.Call] = f.describeMoment(moment(box.Call))
		f.Moments[box.Return] = f.describeMoment(moment(box.Return))
	}
	f.Rows = clients.names
}

// nearestFaults returns the faults that are closest to the operations.
func (f *figure) nearestFaults(ops []porcupine.Operation) []fault {
	distance := func(x fault) int64 {
		nearest := unbounded
		for _, op := range ops {
			nearest = min(nearest, max(0, int64(x.from)-op.Call, op.Call-int64(x.to)))
		}
		return nearest
	}
	faults := slices.Clone(f.faults)
	slices.SortStableFunc(faults, func(x, y fault) int {
		return cmp.Compare(distance(x), distance(y))
	})
	// More than one fault that is already over would push the operations out of sight.
	earlier := 0
	faults = slices.DeleteFunc(faults, func(x fault) bool {
		if slices.ContainsFunc(ops, func(op porcupine.Operation) bool { return op.Call < int64(x.to) }) {
			return false
		}
		earlier++
		return earlier > 1
	})
	faults = faults[:min(len(faults), faultsMax)]
	slices.SortFunc(faults, func(x, y fault) int { return cmp.Compare(x.from, y.from) })
	return faults
}

func (f *figure) faultAnnotations(ops []porcupine.Operation) []porcupine.Annotation {
	faults := f.nearestFaults(ops)
	if len(faults) < len(f.faults) {
		f.note("The drawing has %d of the %d faults; a list follows the report.",
			len(faults), len(f.faults))
	}
	var lanes rows
	var annotations []porcupine.Annotation
	for _, x := range faults {
		text, period := f.describeFault(x)
		// Tags must differ, and trailing spaces are not drawn.
		tag := "faults" + strings.Repeat(" ", lanes.place("", int64(x.from), int64(x.to)))
		annotations = append(annotations, porcupine.Annotation{
			Tag: tag, Start: int64(x.from), End: int64(x.to), BackgroundColor: "#ffd9a0",
			Description: shorten(text, 44), Details: period,
		})
	}
	return annotations
}

func (f *figure) listFaults() (lines []string) {
	for i, x := range f.faults {
		if i == listedFaultsMax {
			return append(lines, fmt.Sprintf("and %d more", len(f.faults)-i))
		}
		text, period := f.describeFault(x)
		lines = append(lines, period+": "+text)
	}
	return lines
}

func (f *figure) describeFault(x fault) (text, period string) {
	period = f.describeMoment(x.from)
	if x.to != x.from {
		period += " to " + f.describeMoment(x.to)
	}
	text = x.text
	if !strings.Contains(text, x.target) {
		text = x.target + ": " + text
	}
	return readable.Escape(shorten(text, 300), ""), period
}

func (f *figure) describeMoment(at moment) string {
	switch {
	case at <= 0:
		return "earlier"
	case at == never:
		return "unknown"
	case f.times[at] == 0:
		return fmt.Sprintf("line %d", f.lines[at])
	}
	return fmt.Sprintf("line %d (%.6f s)", f.lines[at], f.times[at].Seconds())
}

func (f *figure) describeClaim(c *claim) string {
	switch {
	case c == nil:
		return "start"
	case c.op == nil:
		return fmt.Sprintf("send %s → offset %d", f.quote(c.appended[0].value), c.limit)
	case c.isAppend() && c.op.offset != c.limit:
		return fmt.Sprintf("%s, found at %d", f.label(c.op, nil), c.limit)
	}
	return f.label(c.op, f.shown)
}

func (f *figure) describeState(s *state) string {
	isRecent := func(i int) bool { return i >= len(s.log)-6 }
	text := abridge(len(s.log), isRecent, func(i int) string {
		return fmt.Sprintf("%d:%s", s.log[i].offset, f.quote(s.log[i].value))
	})
	if s.unplaced != nil {
		text += " ?:" + f.quote(s.unplaced.value)
	}
	return fmt.Sprintf("[%s], next offset at least %d", text, s.end)
}
