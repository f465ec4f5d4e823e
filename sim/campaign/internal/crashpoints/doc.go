// Package crashpoints classifies the files of a log directory, and lists the disk operations on
// them at which the simulator injects crashes and I/O errors.
//
// A new kind of broker file needs an entry in places.go, or no fault targets it.
package crashpoints
