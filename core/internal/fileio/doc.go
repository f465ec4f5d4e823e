// Package fileio implements the file operations that logs and journals share on top of env.Disk:
// reading and replacing files, reads that must not block, and retries while the process has no
// free descriptor. It never retries a failed write.
//
// chunked.go is for files whose size clients control. It holds one chunk in memory at a time, and
// lets other tasks run between chunks.
package fileio
