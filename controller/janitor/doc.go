// Package janitor does the active controller's part of tiered storage. It is the only broker code
// that writes a bucket's owner, topic objects and metadata backup, and that purges topics.
//
// A term is the janitor's work during one leadership of the quorum. It makes a pass after each
// relevant metadata change and when a deadline is due, and has no task or timer in between:
//
//	check the owner -> record the store -> update each topic's directory
//	  -> shorten the list of ended topics -> upload the backup -> delete old backups
//
// # Invariants
//
//   - Nothing is written to a bucket that another cluster owns.
//   - While a topic is tiered or backed up, only an operator can give the cluster a new store.
//   - A term's generation never decreases.
//   - Only committed metadata is used, and the controller never waits for the store.
//   - A topic is marked as deleted only in its own generation, and only with proof that this
//     metadata history once had it tiered. Metadata that has lost changes starts a new generation.
//   - Before a term relies on an object it rewrites it, also after each failure. Delayed writes of
//     earlier terms and attempts then fail their conditions.
//   - A deletion has no condition. A key that can be reused is therefore deleted only under a
//     lease, and its directory is not reused until all leases and delayed requests have expired.
//
// Read janitor.go first, then owner.go and directory.go. See docs/operate/tiered-storage.md.
package janitor
