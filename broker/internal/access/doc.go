// Package access gives a shard its authorizer and audit log. The active controller authorizes with
// the committed ACLs. A broker uses the ACLs in the metadata that it has applied.
//
// Package authorize has the checks of each API. See docs/operate/security.md.
package access
