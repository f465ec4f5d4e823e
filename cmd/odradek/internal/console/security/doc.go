// Package security serves the console's pages for SCRAM users, ACLs and client quotas.
//
// A password is read only from a POST body and never reaches a template, a URL or a log. An ACL
// change is first shown with its predicted effects (package authz). The prediction is advisory: the
// broker makes all authorization decisions.
//
// Start with routes.go.
package security
