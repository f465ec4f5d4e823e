// Package remote implements `odradek remote`: inspect, download, restore and delete what tiered
// storage keeps in an object store.
//
// The commands access the store themselves, with the user's credentials, so most of them also work
// when the cluster is lost. They never take credentials, or the choice of their source, from a
// broker. Names and configs in the bucket are untrusted text.
//
// Read open.go first. The logic is in internal/tiered. See docs/operate/tiered-storage.md.
package remote
