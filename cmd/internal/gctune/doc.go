// Package gctune tunes the garbage collector and the heap. Its settings apply to the whole
// process, so only commands may use it.
package gctune
