package task

// Routes resolves the topics that sinks choose per record.
type Routes struct{}
