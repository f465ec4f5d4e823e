// Package command runs external programs to completion, and puts the end of their stderr into
// errors.
package command
