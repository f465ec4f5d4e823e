// Package sim implements `odradek sim`: run, replay and inspect deterministic simulations.
package sim
