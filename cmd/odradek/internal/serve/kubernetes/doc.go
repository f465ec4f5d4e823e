// Package kubernetes implements `odradek kubernetes`, with which the Helm chart's init container
// looks up a broker's rack and external address. The downward API has neither, and the image has no
// other client that can authenticate to the API server.
//
// A command must never succeed without printing a value, and never change an object.
//
// Read command.go first. See also docs/operate/kubernetes.md.
package kubernetes
