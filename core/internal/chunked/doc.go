// Package chunked reads and replaces files whose size clients control. It holds one chunk in memory
// at a time, and lets other tasks run between chunks.
package chunked
