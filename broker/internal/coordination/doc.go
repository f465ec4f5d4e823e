// Package coordination maps a group ID, transactional ID or share partition to a partition of an
// internal topic, runs a coordinator on each such partition that the shard leads, and routes
// requests to it.
//
// Packages groups, transactions and persister each supply a Kind of coordinator; package
// coordinators is the runtime of one coordinator.
package coordination
