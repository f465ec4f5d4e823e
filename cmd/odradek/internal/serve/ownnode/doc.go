// Package ownnode connects the servers that `odradek serve` embeds, the web console and the schema
// registry, to the node in the same process.
package ownnode
