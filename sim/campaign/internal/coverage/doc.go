// Package coverage names the rare situations that clients count with Trace.Sometimes. A campaign
// that never reaches a situation proves nothing about it.
package coverage
