// Package sim implements `odradek sim`: run, replay and inspect deterministic simulations.
// Package simserve adds the cluster for real clients.
package sim
