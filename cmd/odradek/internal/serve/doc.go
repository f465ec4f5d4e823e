// Package serve implements `odradek serve`: run a node.
package serve
