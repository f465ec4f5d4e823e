package engine

import (
	"odradek/internal/gateway"
	"odradek/streams/internal/task"
)

// limits is what the engine knows about the output that the brokers accept.
type limits struct{}

// limitsOf returns the limits for a task that starts.
func (e *Engine) limitsOf(*assigned) task.Limits { return task.Limits{} }

// limitProducer completes the configuration of a new producer.
func (e *Engine) limitProducer(*gateway.ProducerConfig) error { return nil }

// explainRejection receives every error of a turn, after the transaction has been aborted. It
// returns the error on which the engine acts.
func (e *Engine) explainRejection(err error) error { return err }
