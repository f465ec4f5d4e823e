// Package jepsen implements `odradek jepsen`: fault injection tests against real broker
// processes.
package jepsen
