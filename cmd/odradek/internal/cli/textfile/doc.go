// Package textfile reads size-limited text files in the encodings and line endings that editors
// produce.
package textfile
