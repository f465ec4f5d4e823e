// Package connect implements `odradek connect`: it runs connectors in the foreground or as a
// worker, and manages a worker's connectors through its REST API.
package connect
