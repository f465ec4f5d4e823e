// Package assert checks internal invariants. Assertions are always enabled, including in
// production.
//
// The code keeps three kinds of failure apart. An invalid request gets a Kafka error code. A
// disk or network failure is handled without losing data. A bug fails an assertion, which
// panics with a message stating the condition that should have held. Never use an assertion to
// validate external input.
package assert
