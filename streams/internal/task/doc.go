// Package task runs one subtopology for one partition.
//
// A task has two halves. Scheduling (input.go, order.go, idle.go, backlog.go) chooses the next
// [Step] from buffered records, lag, watermarks and the wall clock. Execution (step.go) is a
// deterministic function of the step, the stores and the offset metadata. Applying the committed
// steps to a new task therefore reproduces the committed output, whatever crashes occurred.
//
// A step is atomic: its output is sent only when it ends, and a failure rolls back stores,
// variables, stream time and output. Operators report failures by panicking, since users'
// callbacks can panic anyway; no such panic leaves the package. After a transient error, or while
// an output topic is being prepared, the step is rolled back and repeated later (retry.go).
//
// The package reads no clock, and blocks only in the callbacks of its [Config] and of the user.
// Times are Unix milliseconds. Read task.go first, and operator.go to write an operator. timers.go
// and periodic.go have the timers of processors.
package task
