// Package textsum protects small text files whose formats other programs define or also read.
//
// The writer puts Placeholder where the format tolerates extra text, and Seal replaces it with the
// CRC-32C of the file. Verify corrects a single flipped bit anywhere in the file, and distinguishes
// that from a larger change, which may be an operator's edit.
//
// The checksum is inside the file because Apache Kafka would leave a checksum file or a second copy
// stale. The cost is that an edit of exactly one bit is reversed.
//
// The package performs no I/O. Package nodefile lists a node's small files.
package textsum
