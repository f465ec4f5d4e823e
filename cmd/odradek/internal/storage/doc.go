// Package storage implements the commands that work on a broker's files, local or remote:
//
//	dump*.go      `odradek dump-log` prints and verifies a log directory's files without a broker
//	logdirs*.go   `odradek log-dirs` shows disk usage, and moves replicas between disks
//	remote*.go    `odradek remote` inspects, downloads, restores and deletes what tiered storage
//	              keeps in an object store
//
// Read dump.go, logdirs.go or remote.go first.
package storage
