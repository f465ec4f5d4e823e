// Package sim implements `odradek sim`: run, replay and inspect deterministic simulations.
//
//	sim.go, campaign.go   `sim run`, for one seed or many
//	explore*.go           `sim explore`
//	why*.go               `sim why`, which explains a failing run
//	coverage*.go          `sim coverage`
//	reach_*.go            the measurement behind `sim coverage --shares`
//
// Package scenarios has play and sweep, and package simserve has serve. This package must never
// import them, so that the command in alone compiles quickly.
//
// Read sim.go first.
package sim
