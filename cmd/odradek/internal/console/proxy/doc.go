// Package proxy adapts the web console to a reverse proxy: its sub-path, its origin and the
// addresses of its clients.
//
// Handlers and templates are written as if the console were at the root of its host. Site.Handler
// removes the sub-path from each request and adds it to each redirect, and PublicURL.Rebase adds it
// to the URLs in a page. Scripts take their URLs from the page or from its location.
//
// What it must never do: change a user's text, or believe an address that an untrusted peer
// reports.
//
// Read site.go first. See docs/guides/console.md.
package proxy
