// Package access gives a shard its authorizer and audit log. The active controller authorizes with
// the committed ACLs, a broker with those it has applied.
//
// Package authorize has the checks of each API. See docs/authorization.md.
package access
