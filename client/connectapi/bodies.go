package connectapi

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// The states of connectors and tasks.
const (
	Running    = "RUNNING"
	Paused     = "PAUSED"
	Stopped    = "STOPPED"
	Failed     = "FAILED"
	Restarting = "RESTARTING"
	Unassigned = "UNASSIGNED"
)

// Error is the body of every response with a status of 400 or more.
type Error struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error with an HTTP status.
func Errorf(code int, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// StatusError returns an *Error that only names an HTTP status.
func StatusError(code int) error {
	return Errorf(code, "HTTP %d %s", code, http.StatusText(code))
}

// CreateRequest is the body of POST /connectors.
type CreateRequest struct {
	Name         string `json:"name"`
	Config       Config `json:"config"`
	InitialState string `json:"initial_state,omitempty"`
}

// Connector is an entry of the expanded list of connectors.
type Connector struct {
	Info   Info   `json:"info,omitzero"`
	Status Status `json:"status,omitzero"`
}

// Info is the configuration of a connector.
type Info struct {
	Name   string   `json:"name"`
	Config Config   `json:"config"`
	Tasks  []TaskID `json:"tasks"`
	Type   string   `json:"type"`
}

// TaskID identifies a task.
type TaskID struct {
	Connector string `json:"connector"`
	Task      int    `json:"task"`
}

// Status is the state of a connector and its tasks.
type Status struct {
	Name      string      `json:"name"`
	Connector State       `json:"connector"`
	Tasks     []TaskState `json:"tasks"`
	Type      string      `json:"type"`
}

// State is the state of a connector or a task. Trace is its last error.
type State struct {
	State   string `json:"state"`
	Worker  string `json:"worker_id"`
	Trace   string `json:"trace,omitempty"`
	Version string `json:"version,omitempty"`
}

// Message returns the trace without the stack that a Java worker appends.
func (s State) Message() string {
	message, _, _ := strings.Cut(s.Trace, "\n\tat ")
	return message
}

// TaskState is the state of a task.
type TaskState struct {
	ID int `json:"id"`
	State
	// Only Odradek's workers report these counters. Counting starts when a worker receives the task.
	Records  *int64 `json:"records,omitempty"`
	Rejected *int64 `json:"rejected,omitempty"`
	Failures *int   `json:"failures,omitempty"`
	Losses   *int64 `json:"losses,omitempty"`
	// Halted means that the task is not retried until an operator acts.
	Halted bool `json:"halted,omitempty"`
	// FailedParts is set if the task's other parts continue.
	FailedParts []Part `json:"failed_parts,omitempty"`
}

// NeedsOperator reports whether the task or one of its parts has halted.
func (t TaskState) NeedsOperator() bool {
	return t.Halted || slices.ContainsFunc(t.FailedParts, func(p Part) bool { return p.Halted })
}

// Part is a failed part of a task, such as "topic orders".
type Part struct {
	Name   string `json:"name"`
	Error  string `json:"error"`
	Halted bool   `json:"halted"`
}

// Offsets is the body of the offset routes.
type Offsets struct {
	Offsets []Offset `json:"offsets"`
}

// SkipDeleted, as the kafka_offset of a whole topic, moves a sink past the deleted records.
const SkipDeleted = "skip-deleted"

// Offset is a connector's position in one partition. In a request, a nil Offset field deletes the
// stored position.
type Offset struct {
	Partition map[string]any `json:"partition"`
	Offset    map[string]any `json:"offset"`
}

// FormatFields returns a partition or an offset as sorted NAME=VALUE pairs.
func FormatFields(fields map[string]any) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		pairs = append(pairs, fmt.Sprintf("%s=%v", name, fields[name]))
	}
	return strings.Join(pairs, " ")
}

// Plugin is a connector, converter, transform or predicate that a worker can run.
type Plugin struct {
	Class   string `json:"class"`
	Type    string `json:"type"`
	Version string `json:"version"`
}

// Setting is the definition of one setting of a plugin.
type Setting struct {
	Name          string   `json:"name"`
	Type          string   `json:"type"`
	Required      bool     `json:"required"`
	Default       *string  `json:"default_value"`
	Importance    string   `json:"importance"`
	Documentation string   `json:"documentation"`
	Group         *string  `json:"group"`
	Order         int      `json:"order_in_group"`
	Width         string   `json:"width"`
	DisplayName   string   `json:"display_name"`
	Dependents    []string `json:"dependents"`
}

// Validation is the result of validating a configuration.
type Validation struct {
	Name       string             `json:"name"`
	ErrorCount int                `json:"error_count"`
	Groups     []string           `json:"groups"`
	Configs    []ValidatedSetting `json:"configs"`
}

// ValidatedSetting is the result of validating one setting.
type ValidatedSetting struct {
	Definition Setting      `json:"definition"`
	Value      SettingValue `json:"value"`
}

// SettingValue is the value of a setting and its validation errors.
type SettingValue struct {
	Name        string   `json:"name"`
	Value       *string  `json:"value"`
	Recommended []string `json:"recommended_values"`
	Errors      []string `json:"errors"`
	Visible     bool     `json:"visible"`
}

// WaitingPrefix begins the Trace of a running task whose input does not exist.
const WaitingPrefix = "no input: waiting for "

// IsWaiting reports whether the task runs, but its input does not exist.
func (t TaskState) IsWaiting() bool {
	return t.State.State == Running && strings.HasPrefix(t.Trace, WaitingPrefix)
}
