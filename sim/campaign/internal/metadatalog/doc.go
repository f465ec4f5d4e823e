// Package metadatalog reads and appends to the metadata log directly on a node's simulated disk.
// Append only while the node is down.
package metadatalog
