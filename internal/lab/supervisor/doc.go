// Package supervisor runs the instances of an application under test, and restarts them as a
// service manager would. A Launcher decides what a process is: a command or a goroutine.
//
// Every method requires the lock of the bridge's cluster.
package supervisor
