package signal

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"odradek/connect/postgres/internal/source/catalog"
)

// The types of signals.
const (
	Execute = "execute-snapshot"
	Stop    = "stop-snapshot"
	Pause   = "pause-snapshot"
	Resume  = "resume-snapshot"
	Log     = "log"
)

// Signal is a request to a running connector.
type Signal struct {
	Type string `json:"-"`
	// Mode is "incremental" or "blocking", in any case, or empty.
	Mode       string    `json:"type"`
	Tables     []Pattern `json:"data-collections"`
	Conditions []struct {
		Table  Pattern `json:"data-collection"`
		Filter string  `json:"filter"`
	} `json:"additional-conditions"`
	// Condition is the older form of Conditions, for all tables.
	Condition string `json:"additional-condition"`
	Surrogate string `json:"surrogate-key"`
	Message   string `json:"message"`
}

// Parse decodes a signal from its type and its data, which is JSON or empty.
func Parse(kind, data string) (Signal, error) {
	s := Signal{Type: strings.TrimSpace(kind)}
	if strings.TrimSpace(data) != "" {
		if err := json.Unmarshal([]byte(data), &s); err != nil {
			return s, fmt.Errorf("its data is invalid: %w", err)
		}
	}
	if s.Mode != "" && !s.Blocking() && !strings.EqualFold(s.Mode, "incremental") {
		return s, fmt.Errorf("the snapshot type %q is neither incremental nor blocking", s.Mode)
	}
	return s, nil
}

// ParseRecord decodes the value of a record in a signal topic.
func ParseRecord(value []byte) (Signal, error) {
	var record struct {
		Type string
		Data json.RawMessage
	}
	if err := json.Unmarshal(value, &record); err != nil {
		return Signal{}, fmt.Errorf("it is not a JSON object with a type and data: %w", err)
	}
	return Parse(record.Type, string(record.Data))
}

// Blocking reports whether the signal requests a snapshot that pauses the stream.
func (s Signal) Blocking() bool { return strings.EqualFold(s.Mode, "blocking") }

// ConditionFor returns the SQL condition for a table with the given alternative names.
func (s Signal) ConditionFor(names ...catalog.Name) string {
	for _, c := range s.Conditions {
		if c.Table.Matches(names...) {
			return c.Filter
		}
	}
	return s.Condition
}

// Pattern is a table's name, whose parts may be quoted, or a regular expression for whole names.
type Pattern struct {
	Text       string
	expression *regexp.Regexp
}

// NewPattern compiles a pattern.
func NewPattern(text string) Pattern {
	expression, _ := regexp.Compile("(?is)^(?:" + text + ")$") // if invalid, it may still be a name
	return Pattern{text, expression}
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Pattern) UnmarshalText(text []byte) error {
	*p = NewPattern(strings.TrimSpace(string(text)))
	return nil
}

// Matches reports whether the pattern matches any of the names.
func (p Pattern) Matches(names ...catalog.Name) bool {
	for _, name := range names {
		if p.Text == name.SQL() || strings.ReplaceAll(p.Text, `"`, "") == name.String() ||
			p.expression != nil && p.expression.MatchString(name.String()) {
			return true
		}
	}
	return false
}
