package checker

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/jepsen/history"
)

func (r *recording) describeOperation(op *operation) string {
	acks := ""
	if op.acks == 1 {
		acks = "acks=1 "
	}
	return fmt.Sprintf("the %s%s by %s (%s)", acks, op.f, r.client(op), r.span(op.call, op.ret))
}

func (r *recording) describeEntry(e *entry) string {
	value := r.quote(e.value)
	switch {
	case e.acknowledged && e.send.offset != noOffset:
		return r.sprintf("%s at offset %d was acknowledged to %s", value, e.offset, e.send)
	case !e.isIn(e.witness):
		return r.sprintf("%s belongs at offset %d, as %s read part of its batch",
			value, e.offset, e.witness)
	}
	return r.sprintf("%s at offset %d was read by %s", value, e.offset, e.witness)
}

func (r *recording) client(op *operation) string {
	name := shorten(r.texts[op.process], 40)
	if _, err := strconv.Atoi(name); err == nil {
		return "process " + name
	}
	return name
}

func (r *recording) span(from, to moment) string {
	if to == never || r.lines[from] == r.lines[to] {
		return fmt.Sprintf("line %d", r.lines[from])
	}
	return fmt.Sprintf("lines %d, %d", r.lines[from], r.lines[to])
}

func (r *recording) quote(value symbol) string {
	return strconv.Quote(shorten(r.texts[value], 40))
}

// label is the text in an operation's box. If shown is not nil, the label of a long read keeps the
// records at those offsets.
func (r *recording) label(op *operation, shown map[int64]bool) string {
	text := string(op.f)
	switch {
	case op.f == history.Send:
		text += " " + abridge(len(op.records), nil, func(i int) string {
			return r.quote(op.records[i].value)
		})
		if op.acks >= 0 {
			text += fmt.Sprintf(" acks=%d", op.acks)
		}
	case op.offset != noOffset && op.f == history.DeleteRecords:
		text += fmt.Sprintf(" below %d", op.offset)
	case op.offset != noOffset:
		text += fmt.Sprintf(" from %d", op.offset)
	}
	if op.readCommitted && len(r.transactions) > 0 {
		text += " read_committed"
	}
	if op.txn != nil {
		text += " txn=" + shorten(op.txn.name, 24)
	}
	return text + " → " + r.result(op, shown)
}

func (r *recording) result(op *operation, shown map[int64]bool) string {
	var parts []string
	switch {
	case op.outcome == failed:
		return "failed"
	case op.outcome == unknown:
		return "unknown"
	case op.f == history.Send && op.offset != noOffset:
		return fmt.Sprintf("offset %d", op.offset)
	case op.f == history.Poll || op.f == history.Scan:
		keep := func(i int) bool { return shown[op.records[i].offset] }
		list := abridge(len(op.records), keep, func(i int) string {
			return fmt.Sprintf("%d:%s", op.records[i].offset, r.quote(op.records[i].value))
		})
		parts = append(parts, "["+list+"]")
	}
	if op.start > 0 || (op.start == 0 && op.f == history.Offsets) {
		parts = append(parts, fmt.Sprintf("start %d", op.start))
	}
	if op.end != noOffset {
		parts = append(parts, fmt.Sprintf("end %d", op.end))
	}
	if len(parts) == 0 {
		return "ok"
	}
	return strings.Join(parts, " ")
}

// abridge lists a few elements in full, and otherwise the first, the last and some to keep.
func abridge(count int, keep func(int) bool, element func(int) string) string {
	const listedMax, partsMax = 4, 12
	var parts []string
	for i := range count {
		kept := keep != nil && len(parts) < partsMax && keep(i)
		if count <= listedMax || i == 0 || i == count-1 || kept {
			parts = append(parts, element(i))
		} else if parts[len(parts)-1] != "…" {
			parts = append(parts, "…")
		}
	}
	return strings.Join(parts, " ")
}

// shorten keeps both ends of a long text, because values often differ only in a suffix.
func shorten(text string, runesMax int) string {
	runes := []rune(text)
	if len(runes) <= runesMax {
		return text
	}
	return string(runes[:runesMax/2]) + "…" + string(runes[len(runes)-runesMax/2:])
}

func plural(count int, noun string) string {
	if count == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", count, noun)
}
