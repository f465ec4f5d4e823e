// Package evidence lets a sink store the worker's state together with the offsets in its target.
//
// A target is ahead of its group after a crash, but also after a restore of the brokers' disks,
// which gives the same offsets to other records. Only a witness that is stored in the target can
// distinguish the two.
package evidence
