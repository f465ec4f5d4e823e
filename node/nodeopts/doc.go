// Package nodeopts carries the options of node.Start that are not public API. The serve command and
// nodetest pass them in the context, as net/http/httptrace does with package net.
//
// There is thus one way to assemble a node, without public hooks that could never be removed.
//
// What it must never do: contain an option that a program outside this module needs. Such an option
// belongs in node.Config.
//
// Read options.go first. See docs/guides/embedding.md.
package nodeopts
