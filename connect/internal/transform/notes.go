package transform

import (
	"cmp"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

// noteRule says what a transform does to the field that a note of package exact describes. It
// returns the field's new path, or nil if its value is gone. It may change n.Path in place.
type noteRule func(n exact.Note) []string

// followNotes applies a rule to the notes under root, after a transform has changed r.
func followNotes(r *connect.Record, root string, rule noteRule) {
	editNotes(r, func(notes exact.Notes) exact.Notes {
		for i, n := range notes {
			if n.Path[0] == root {
				notes[i].Path = rule(n)
			}
		}
		return notes
	})
}

// editNotes replaces the notes of r, if it has any, with those results of edit that still describe
// it. An unreadable header is removed, because it could reveal a masked value.
func editNotes(r *connect.Record, edit func(exact.Notes) exact.Notes) {
	if notes, err := exact.Read(r.Headers); notes != nil || err != nil {
		notes = slices.DeleteFunc(edit(notes), func(n exact.Note) bool { return !describes(n, r) })
		r.Headers = notes.Write(r.Headers)
	}
}

func describes(n exact.Note, r *connect.Record) bool {
	var v data.Value
	switch {
	case n.Path == nil:
		return false
	case n.Path[0] == exact.Key:
		v = r.Key
	case n.Path[0] == exact.Value:
		v = r.Value
	default:
		_, found := lastHeader(r, n.Path[0])
		return found
	}
	if n.Unchanged {
		return v.Data != nil
	}
	found := true
	for _, name := range n.Path[1:] {
		v, found = v.Field(name)
	}
	_, matches := exact.Notes{n}.Find(v, n.Path...)
	return found && matches
}

func keepNote(n exact.Note) []string { return n.Path }

func dropNote(exact.Note) []string { return nil }

// extractedNotes is the rule for replacing an object with its field at path.
func extractedNotes(path ...string) noteRule {
	return func(n exact.Note) []string {
		if end := 1 + len(path); len(n.Path) >= end && slices.Equal(n.Path[1:end], path) {
			return slices.Delete(n.Path, 1, end)
		}
		return nil
	}
}

// changedNotes is the rule for new values of fields. A new value can equal the old one, as when a
// mask meets the null that stands for NaN, so the note's checksum does not suffice.
func changedNotes(changes ...change) noteRule {
	return func(n exact.Note) []string {
		changed := func(c change) bool { return len(n.Path) == 1 || c.field == n.Path[1] }
		if !n.Unchanged && slices.ContainsFunc(changes, changed) {
			return nil
		}
		return n.Path
	}
}

func (s selection) note(n exact.Note) []string {
	if len(n.Path) == 1 || !s.keeps(n.Path[1]) {
		return nil
	}
	n.Path[1] = cmp.Or(s.renames[n.Path[1]], n.Path[1])
	return n.Path
}

func (f flattener) note(n exact.Note) []string {
	return []string{n.Path[0], strings.Join(n.Path[1:], f.delimiter)}
}

// copyNotesToKey replaces the notes of the key with those of the named fields of the value.
func copyNotesToKey(r *connect.Record, names []string) {
	editNotes(r, func(notes exact.Notes) exact.Notes {
		notes = slices.DeleteFunc(notes, func(n exact.Note) bool { return n.Path[0] == exact.Key })
		for _, n := range notes {
			if n.Path[0] == exact.Value && len(n.Path) > 1 && slices.Contains(names, n.Path[1]) {
				n.Path = append([]string{exact.Key}, n.Path[1:]...)
				notes = append(notes, n)
			}
		}
		return notes
	})
}
