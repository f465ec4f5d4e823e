// Package schemas is the console's section for a schema registry, which can be Odradek's or any
// other with Confluent's REST API.
//
// A registry that receives the user's credentials applies the user's ACLs. Any other sees only the
// console, so the package must never send it a change without checking the user's permissions.
//
// Start with routes.go.
package schemas
