package source

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"odradek/connect/postgres/internal/source/catalog"
)

// This file parses Debezium's signals. A signalTopic reads them and the requests of the command
// `odradek connect snapshot` from Kafka topics.

// The types of signals.
const (
	signalExecute = "execute-snapshot"
	signalStop    = "stop-snapshot"
	signalPause   = "pause-snapshot"
	signalResume  = "resume-snapshot"
	signalLog     = "log"
)

// signal is a request to a running connector.
type signal struct {
	Type string `json:"-"`
	// Mode is "incremental" or "blocking", in any case, or empty.
	Mode       string         `json:"type"`
	Tables     []tablePattern `json:"data-collections"`
	Conditions []struct {
		Table  tablePattern `json:"data-collection"`
		Filter string       `json:"filter"`
	} `json:"additional-conditions"`
	// Condition is the older form of Conditions, for all tables.
	Condition string `json:"additional-condition"`
	Surrogate string `json:"surrogate-key"`
	Message   string `json:"message"`
}

// parseSignal decodes a signal from its type and its data, which is JSON or empty.
func parseSignal(kind, data string) (signal, error) {
	s := signal{Type: strings.TrimSpace(kind)}
	if strings.TrimSpace(data) != "" {
		if err := json.Unmarshal([]byte(data), &s); err != nil {
			return s, fmt.Errorf("its data is invalid: %w", err)
		}
	}
	if s.Mode != "" && !s.blocking() && !strings.EqualFold(s.Mode, "incremental") {
		return s, fmt.Errorf("the snapshot type %q is neither incremental nor blocking", s.Mode)
	}
	return s, nil
}

// parseSignalRecord decodes the value of a record in a signal topic.
func parseSignalRecord(value []byte) (signal, error) {
	var record struct {
		Type string
		Data json.RawMessage
	}
	if err := json.Unmarshal(value, &record); err != nil {
		return signal{}, fmt.Errorf("it is not a JSON object with a type and data: %w", err)
	}
	return parseSignal(record.Type, string(record.Data))
}

// blocking reports whether the signal requests a snapshot that pauses the stream.
func (s signal) blocking() bool { return strings.EqualFold(s.Mode, "blocking") }

// conditionFor returns the SQL condition for a table with the given alternative names.
func (s signal) conditionFor(names ...catalog.Name) string {
	for _, c := range s.Conditions {
		if c.Table.matches(names...) {
			return c.Filter
		}
	}
	return s.Condition
}

// tablePattern is a table's name, whose parts may be quoted, or a regular expression for whole
// names.
type tablePattern struct {
	Text       string
	expression *regexp.Regexp
}

// newTablePattern compiles a pattern.
func newTablePattern(text string) tablePattern {
	expression, _ := regexp.Compile("(?is)^(?:" + text + ")$") // if invalid, it may still be a name
	return tablePattern{text, expression}
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *tablePattern) UnmarshalText(text []byte) error {
	*p = newTablePattern(strings.TrimSpace(string(text)))
	return nil
}

// matches reports whether the pattern matches any of the names.
func (p tablePattern) matches(names ...catalog.Name) bool {
	for _, name := range names {
		if p.Text == name.SQL() || strings.ReplaceAll(p.Text, `"`, "") == name.String() ||
			p.expression != nil && p.expression.MatchString(name.String()) {
			return true
		}
	}
	return false
}
