// Package shard provides the facilities that all components of a shard share: the Context
// (environment, settings, metadata image and lifecycle flags), calls to a component's instances on
// other shards (Siblings), and per-connection state (Attachment). It also sizes large work, and
// moves it to worker threads (Compute, EncodeLarge).
//
// It depends on no component. State that only one component uses does not belong here.
package shard
