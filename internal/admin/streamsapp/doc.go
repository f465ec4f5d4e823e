// Package streamsapp inspects and resets applications of package streams from the outside, given
// only their ID. It relies on their manifest, or else on the stamps of their committed offsets.
//
// A reset deletes the application's topics, in an order that leaves it unable to start until the
// reset is complete. Without a manifest, it recognizes those topics by name. Read app.go first.
package streamsapp
