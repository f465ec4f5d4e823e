// Package console is the web console, an ordinary Kafka client. It must never import the broker, or
// load anything into a page from another origin.
//
// Each section is a family of files and a directory of templates and assets. For example, topics.go
// registers the routes and states the section's rules, topics_*.go have the handlers, and topics/
// has the templates. The sections are overview, topics, groups, security, schemas, transactions,
// reassignments, healing, connectors and simulator. The record browser is package records.
//
// Package web has what the sections share, and package access decides which requests reach them.
//
// Start with routes.go, then package web. See docs/guides/console.md.
package console
