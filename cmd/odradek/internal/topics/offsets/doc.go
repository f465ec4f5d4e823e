// Package offsets implements `odradek offsets`: list the offsets of partitions. It also
// implements `odradek delete-records`, which advances the log start offset.
package offsets
