// Package coordination maps a group ID or transactional ID to a partition of an internal topic,
// runs a coordinator on each such partition that the shard leads, and routes requests to it.
//
// Packages groups and transactions each supply a Kind of coordinator; package coordinators is the
// runtime of one coordinator.
package coordination
