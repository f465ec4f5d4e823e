// Package statedir gives each instance of an application on a machine its own directory:
//
//	ROOT/APPLICATION/N/lock           held while an instance uses the directory
//	ROOT/APPLICATION/N/instance-id    the instance's identity in its group
//
// A restarted process takes the first free directory, and inherits the state and the instance ID
// that were left there.
package statedir
