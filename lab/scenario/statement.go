package scenario

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/assert"
	"odradek/sim/faultspec"
)

// Statement is a validated line, or the subject of a condition. Its accessors take the name of an
// argument or an option. For an absent field they return its default, or else the zero value.
type Statement struct {
	Form *Form
	// Name is the form's name.
	Name string
	// Line counts from 1. Text has no comment, and has parameters and overrides applied.
	Line int
	Text string
	// Settings are the options that Form.Settings accepted.
	Settings []Setting
	// Condition is set for expect, and for wait and show if they name one.
	Condition *Condition
	// Fault is set for the statements that inject one. Their targets are in the field "target".
	Fault *faultspec.Fault

	// values has the canonical text of the fields that were given.
	values map[string][]string
	// quoted says which of an argument's values were in quotes.
	quoted map[string][]bool
}

// Setting is a broker or topic setting.
type Setting struct{ Name, Value string }

// Has reports whether the line or an override gives a field.
func (s *Statement) Has(name string) bool { return len(s.values[name]) > 0 }

// List returns the values of a repeated field. The caller must not modify them.
func (s *Statement) List(name string) []string {
	if s.Has(name) {
		return s.values[name]
	}
	field, ok := findField(s.Form.Args, name)
	if !ok {
		field, ok = findField(s.Form.Options, name)
	}
	assert.That(ok, "a statement is asked only for the fields of its form")
	if field.Default == "" {
		return nil
	}
	return strings.Split(field.Default, ",")
}

// Quoted reports whether value i of an argument was in quotes.
func (s *Statement) Quoted(name string, i int) bool {
	return i < len(s.quoted[name]) && s.quoted[name][i]
}

// IsDeclaration reports whether the statement configures the cluster before it starts.
func (s *Statement) IsDeclaration() bool { return s.Form.declaration }

// SetsSpeed reports whether the statement sets a property of links or disks.
func (s *Statement) SetsSpeed() bool { return slices.Contains(speedStatements, s.Name) }

// Get returns a field's text.
func (s *Statement) Get(name string) string { return strings.Join(s.List(name), ",") }

// Int returns a field of type Integer.
func (s *Statement) Int(name string) int {
	n, _ := strconv.Atoi(s.Get(name)) // the parser has validated it
	return n
}

// Duration returns a field of type Duration.
func (s *Statement) Duration(name string) time.Duration {
	d, _ := time.ParseDuration(s.Get(name)) // the parser has validated it
	return d
}

// Bool returns a field of type Boolean.
func (s *Statement) Bool(name string) bool { return s.Get(name) == "true" }

// Partition returns a field of type PartitionName.
func (s *Statement) Partition(name string) (topic string, partition int32) {
	topic, partition, _ = SplitPartition(s.Get(name))
	return topic, partition
}

// NodeIDs returns a field of type BrokerName.
func (s *Statement) NodeIDs(name string) (ids []int32) {
	for _, node := range s.List(name) {
		ids = append(ids, NodeID(node))
	}
	return ids
}

// SplitPartition splits a name such as orders-0.
func SplitPartition(name string) (topic string, partition int32, ok bool) {
	dash := strings.LastIndex(name, "-")
	if dash < 1 {
		return "", 0, false
	}
	number, err := strconv.ParseUint(name[dash+1:], 10, 31)
	return name[:dash], int32(number), err == nil
}

// NodeID returns the ID in a node's name, such as broker-2 or controller-4.
func NodeID(name string) int32 {
	_, id, _ := SplitPartition(name)
	return id
}
