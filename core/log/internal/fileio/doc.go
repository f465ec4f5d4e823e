// Package fileio implements the file operations that the parts of a log share on top of env.Disk:
// reading and replacing whole files, reads that must not block, and retries while the process has
// no free descriptor. It never retries an I/O error.
package fileio
