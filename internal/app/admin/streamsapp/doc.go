// Package streamsapp inspects and resets applications of package streams from the outside, given
// only their ID. It relies on their manifest, or else on the stamps of their committed offsets.
//
// A reset deletes only topics that belong to the application, in an order that leaves it unable to
// start until the reset is complete. Read app.go first.
package streamsapp
