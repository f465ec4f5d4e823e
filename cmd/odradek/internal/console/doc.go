// Package console is the web console, an ordinary Kafka client with one package per section.
//
// It must never import the broker, or load anything into a page from another origin.
//
// Start with routes.go, then the package web. See docs/guides/console.md.
package console
