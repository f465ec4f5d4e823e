// Package streams implements `odradek streams`, which lists, describes and resets applications of
// the streams library. Package streamsapp does the work.
package streams
