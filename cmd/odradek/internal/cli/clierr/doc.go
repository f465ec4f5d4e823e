// Package clierr defines the errors that commands return, and turns them into a message, a hint
// and an exit status.
package clierr
