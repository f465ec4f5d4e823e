// Package membership determines which cluster a node belongs to. It owns meta.properties, discovers
// or bootstraps a cluster for an empty directory, and applies --lost-voters.
//
// It rejects settings that would let a quorum member commit metadata without the other voters, or
// with a voter set other than the one recorded in its log directory. See
// docs/operate/scale.md and docs/operate/recovery.md.
package membership
