package engine

import "odradek/streams/internal/task"

// routes holds the topics that sinks have chosen per record.
type routes struct{}

// routesOf returns the routes for a task that starts.
func (e *Engine) routesOf(*assigned) task.Routes { return task.Routes{} }

// resolveRoutes runs between transactions.
func (e *Engine) resolveRoutes() error { return nil }
