// Package derived compares the state that brokers derive with its sources, throughout a run.
//
//	V-Shard                    roles, routes, settings, waiting requests and counters  shard.go
//	V-Log, V-Sweeps            what a replica derives from its batches                 logs.go
//	offline-has-cause          a log or directory that the other rules skip            logs.go
//	V-Checkpoint               checkpoint files                                        checkpoints.go
//	V-LowWatermark             DeleteRecords responses                                 deletions.go
//
// Cache hits, fetch results and role changes are checked every time, by the broker's audit.go
// files. The checks here rest for a number of turns that grows with their work, so they can miss a
// state that lasts only a few turns. They trust the flushed offset, which crash images check.
//
// The package only observes: it runs after the turns of a shard, and schedules no event. See
// docs/internals/simulation.md.
package derived
