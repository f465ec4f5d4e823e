// Package membership determines which cluster a node belongs to. It owns meta.properties, discovers
// or bootstraps a cluster for an empty directory, and applies --lost-voters.
//
// It rejects settings under which a member of a quorum would commit metadata alone, or with a
// different majority. See docs/membership.md.
package membership
