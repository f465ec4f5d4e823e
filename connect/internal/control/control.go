package control

import (
	"context"
	"errors"
	"fmt"
)

// Operations is safe for concurrent use. Each call observes every change that any worker has
// acknowledged. Configs are returned as stored: references unresolved, passwords not masked.
type Operations interface {
	// Health returns nil while the worker is a member of its group.
	Health() error
	// List returns all connectors, sorted by name.
	List(ctx context.Context) ([]Connector, error)
	Get(ctx context.Context, name string) (Connector, error)
	// Validate returns the problems of a config, without secrets.
	Validate(config map[string]string) []Problem
	// Ignored returns the keys of a valid config that have no effect.
	Ignored(config map[string]string) []string
	// Put validates and stores the config that edit returns, atomically. edit receives a copy of
	// the current config, or nil, and may be called again; Put returns its error. A new connector
	// starts in the state initial, by default Running.
	Put(ctx context.Context, name string, initial State, edit Edit) (
		c Connector, created bool, err error)
	// Delete removes a connector and keeps its offsets.
	Delete(ctx context.Context, name string) error
	// SetState requests Running, Paused or Stopped.
	SetState(ctx context.Context, name string, target State) error
	// Restart restarts one task or AllTasks, and reports the affected ones as Restarting.
	Restart(ctx context.Context, name string, task int, onlyFailed bool) (Connector, error)
	ResetTopics(ctx context.Context, name string) error
	Offsets(ctx context.Context, name string) ([]Offset, error)
	// AlterOffsets and ResetOffsets fail with ErrInvalid unless the connector is Stopped.
	AlterOffsets(ctx context.Context, name string, offsets []Offset) error
	ResetOffsets(ctx context.Context, name string) error
}

// Edit computes a connector's next config.
type Edit func(current map[string]string) (map[string]string, error)

// AllTasks selects every task of a connector.
const AllTasks = -1

// State is the state of a connector or task, spelled as in the REST API.
type State string

// The states. A connector is Running, Paused or Stopped, and a stopped one has no tasks.
const (
	Unassigned State = "UNASSIGNED"
	Running    State = "RUNNING"
	Paused     State = "PAUSED"
	Stopped    State = "STOPPED"
	Failed     State = "FAILED"
	Restarting State = "RESTARTING"
)

// Connector is the config and status of a connector.
type Connector struct {
	Name   string
	Source bool // otherwise it is a sink
	Config map[string]string
	State  State
	Worker string // the owner of task 0, or else the responding worker
	Tasks  []Task
	Topics []string // the topics used since the last reset, sorted
}

// Task is the status of a task. Its counts start from zero when the task is assigned to a worker.
type Task struct {
	State    State  `json:"state"`
	Worker   string `json:"worker"`
	Error    string `json:"error,omitempty"` // the last error, which remains after a recovery
	Failures int    `json:"failures,omitempty"`
	Records  int64  `json:"records,omitempty"`  // the number of committed records
	Rejected int64  `json:"rejected,omitempty"` // skipped or sent to the dead-letter topic
	Losses   int64  `json:"losses,omitempty"`   // the number of reported losses of data
	// Halted means that the task is not retried until an operator acts.
	Halted bool `json:"halted,omitempty"`
	// Parts are the first failed parts, by name, of a Failed task whose other parts continue.
	Parts []Part `json:"parts,omitempty"`
}

// Part is a failed part of a task, such as "topic orders".
type Part struct {
	Name   string `json:"name"`
	Error  string `json:"error"`
	Halted bool   `json:"halted,omitempty"`
}

// Offset is a position in the REST API's form, with numbers as json.Number. Sinks use the keys
// kafka_topic, kafka_partition and kafka_offset. A nil Offset deletes the position.
type Offset struct {
	Partition map[string]any `json:"partition"`
	Offset    map[string]any `json:"offset"`
}

// Problem is an error in a config. Setting is empty if it concerns no single setting.
type Problem struct{ Setting, Message string }

// The classes of errors, for errors.Is. Any other error is a failure to reach the cluster.
var (
	ErrNotFound = errors.New("not found")
	ErrConflict = errors.New("conflict")
	ErrInvalid  = errors.New("invalid request")
)

// Error is a rejected operation.
type Error struct {
	Class    error
	Message  string
	Problems []Problem // set for an invalid config
}

// Errorf returns an Error of a class.
func Errorf(class error, format string, args ...any) error {
	return &Error{Class: class, Message: fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the class.
func (e *Error) Unwrap() error { return e.Class }
