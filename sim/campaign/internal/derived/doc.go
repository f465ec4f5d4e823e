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
// state that lasts only a few turns.
//
// A run still trusts some claims of a broker: the flushed offset, which crash images check; that it
// is loading a coordinator or a share partition; and that its shards have different metadata. The
// segment pool's count of descriptors is checked only through the bound that it enforces.
//
// The package only observes: it runs after the turns of a shard, and schedules no event. See
// docs/internals/simulation.md.
package derived
