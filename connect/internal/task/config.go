package task

import (
	"cmp"
	"context"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/pipeline"
)

// Config describes a task.
type Config struct {
	Spec *pipeline.Spec
	// Task has the identity, logger and permissions. Each session fills in a copy.
	Task  connect.Task
	Owner Owner

	OffsetTopic     string
	TransactionalID string
	// InstanceID makes a sink a static member, which resumes at once after a crash.
	InstanceID string
	// Run is set for a task of `connect run`, to the arguments that select it in `connect offsets`.
	Run string
	// SessionTimeout and TransactionTimeout default to 10 s and 60 s.
	SessionTimeout, TransactionTimeout time.Duration

	// Redact, if set, removes secrets from the error messages in dead letters and failed parts.
	Redact func(string) string
	// NewThread returns the thread of a session.
	NewThread func() Thread
}

func (c *Config) setDefaults() {
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 10*time.Second)
	c.TransactionTimeout = cmp.Or(c.TransactionTimeout, time.Minute)
	c.Task.Config = c.Spec.Config
	c.Task.OnLoss = func(string, error) { c.Owner.CountLoss() }
	c.Task.OnWaiting = func(input string) { c.Owner.ReportWaiting(c.Redact(input)) }
	if c.Task.IsInternalTopic == nil {
		c.Task.IsInternalTopic = func(string) bool { return false }
	}
	if c.Redact == nil {
		c.Redact = func(text string) string { return text }
	}
}

func (c *Config) openPipeline() (*pipeline.Pipeline, error) {
	p := c.Spec.New()
	p.Logger = c.Task.Logger
	return p, p.Open(c.Task.Access)
}

// Owner is the worker's side of a task. It is safe for concurrent use.
type Owner interface {
	// Confirm returns gateway.ErrStopped if the task has been reconfigured or reassigned.
	Confirm(gateway.Clock) error
	// Started reports that a source or sink has been opened.
	Started()
	// Add counts committed and rejected records.
	Add(records, rejected int64)
	// UseTopic reports traffic in a topic.
	UseTopic(gateway.Topic)
	// TopicID returns the ID that a topic had when the connector last used it, or zero.
	TopicID(name string) [16]byte
	// Topics returns the sorted names of the topics that TopicID knows.
	Topics() []string
	// PredatesRestore reports whether a restore may have made TopicID forget a topic.
	PredatesRestore() bool

	// FailPart lists a part as failed until RecoverPart.
	FailPart(control.Part)
	RecoverPart(name string)
	// HaltPart makes HaltedParts return a part, in all tasks, until an operator acts.
	HaltPart(name, cause string)
	HaltedParts() []control.Part
	// CountFailure counts a failure of a part, and CountLoss a loss of data.
	CountFailure()
	CountLoss()
	// ReportWaiting shows the input that the task waits for, or none if it is empty.
	ReportWaiting(input string)
}

// Call is work for a Thread. Thread.Stop cancels its context.
type Call func(context.Context) error

// Thread runs a connector's code, one call at a time, and turns its panics into errors.
type Thread interface {
	// Start begins a call. Wait must have reported the end of the previous one.
	Start(Call)
	// Wait waits up to timeout for the call's result, and may return early.
	Wait(timeout time.Duration) (done bool, err error)
	// OnLoop runs f on the task's loop, where f may use the gateway. Only the running Call may use it.
	OnLoop(f func() error) error
	// Stop cancels the running call and then runs last. If they take longer than timeout, it
	// returns an error and leaves them to finish in the background.
	Stop(last Call, timeout time.Duration) error
}

// Group returns the default consumer group of a sink connector.
func Group(connector string) string { return pipeline.SinkGroup(connector, "") }
