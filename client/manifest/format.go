package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The kinds of state.
const (
	KeyValue      = "key-value"
	History       = "table history"
	Timers        = "timers"
	Subscriptions = "foreign-key subscriptions"
	Responses     = "foreign-key responses"
	TimeWindows   = "time windows"
	Sliding       = "sliding windows"
	Sessions      = "sessions"
	JoinWindows   = "join windows"
	Records       = "records"
)

// Format describes how the records of a store or a repartition topic are written and what they
// mean. Durations are in milliseconds. A field that does not apply to the kind is zero.
type Format struct {
	Kind string `json:"kind"`
	// Key and Value name the codecs.
	Key   string `json:"key,omitempty"`
	Value string `json:"value,omitempty"`
	// Fields lists the paths of the fields of JSON values, separated by commas.
	Fields string `json:"fields,omitempty"`

	Size    int64 `json:"sizeMs,omitempty"`
	Advance int64 `json:"advanceMs,omitempty"`
	Gap     int64 `json:"gapMs,omitempty"`
	Before  int64 `json:"beforeMs,omitempty"`
	After   int64 `json:"afterMs,omitempty"`
	// Emit says which results are emitted, such as "on close" or "left join".
	Emit string `json:"emit,omitempty"`
	// Writer is the class of step that maintains a key-value store, such as "processor".
	Writer string `json:"writer,omitempty"`

	Grace     int64 `json:"graceMs,omitempty"`
	Retention int64 `json:"retentionMs,omitempty"`
	TTL       int64 `json:"ttlMs,omitempty"`
}

// severity ranks the effect of a change on existing data.
type severity int

const (
	harmless   severity = iota // the data stays valid
	doubtful                   // the data is readable, and only the user knows whether it stays valid
	unreadable                 // the data would be misread
)

// setting is one field of a Format, as text.
type setting struct {
	name, value string
	change      severity
}

func (f Format) settings() []setting {
	span := func(millis int64) string {
		if millis == 0 {
			return ""
		}
		return (time.Duration(millis) * time.Millisecond).String()
	}
	return []setting{
		{"kind", f.Kind, unreadable},
		{"window size", span(f.Size), unreadable},
		{"advance", span(f.Advance), unreadable},
		{"gap", span(f.Gap), doubtful},
		{"before", span(f.Before), doubtful},
		{"after", span(f.After), doubtful},
		{"emit", f.Emit, doubtful},
		{"writer", f.Writer, doubtful},
		{"key codec", f.Key, doubtful},
		{"value codec", f.Value, doubtful},
		{"grace", span(f.Grace), harmless},
		{"retention", span(f.Retention), harmless},
		{"TTL", span(f.TTL), harmless},
	}
}

// String lists the kind and the other fields that are set.
func (f Format) String() string {
	text := f.Kind
	for _, s := range f.settings()[1:] {
		if s.value != "" {
			text += ", " + s.name + " " + s.value
		}
	}
	return text
}

// differences describes the fields that differ in next, and returns the highest severity.
func (f Format) differences(next Format) (texts []string, worst severity) {
	before, after := f.settings(), next.settings()
	if f.Kind != next.Kind {
		before = before[:1] // the other fields have different meanings
	}
	for i, s := range before {
		if s.value != after[i].value {
			texts = append(texts,
				s.name+" "+cmp.Or(s.value, "none")+" -> "+cmp.Or(after[i].value, "none"))
			worst = max(worst, s.change)
		}
	}
	if before, after := schemaID(f.Key), schemaID(next.Key); before != after && before != "" &&
		after != "" {
		worst = unreadable // no lookup would find a stored key
	}
	if f.Key != next.Key && withoutSortedMark(f.Key) == withoutSortedMark(next.Key) {
		texts = append(texts, "which reorders the fields of Protobuf keys (to continue with the stored "+
			"keys, pass schemas.SortKeyFields to the codec only if they are marked "+SortedMark+")")
		worst = unreadable
	}
	// Fields may be added or removed. Both at once may be a rename, which loses the stored values.
	removed, added := fieldsNotIn(f.Fields, next.Fields), fieldsNotIn(next.Fields, f.Fields)
	if len(removed) > 0 && len(added) > 0 {
		texts = append(texts, fmt.Sprintf("JSON fields %q -> %q, which are zero in the stored values",
			removed, added))
		worst = max(worst, doubtful)
	}
	return texts, worst
}

// SchemaIDMark precedes, in the name of a key codec, a word that identifies the keys' schema.
const SchemaIDMark = "schema ID "

// SortedMark ends that word if the codec sorts fields that release 0.4 wrote in another order.
const SortedMark = "+sorted"

func withoutSortedMark(codec string) string { return strings.ReplaceAll(codec, SortedMark, "") }

func schemaID(codec string) string {
	_, id, _ := strings.Cut(codec, SchemaIDMark)
	id, _, _ = strings.Cut(id, " ")
	return strings.TrimRight(id, ",)")
}

func fieldsNotIn(fields, others string) []string {
	known := strings.Split(others, ",")
	return slices.DeleteFunc(strings.Split(fields, ","),
		func(field string) bool { return field == "" || slices.Contains(known, field) })
}
