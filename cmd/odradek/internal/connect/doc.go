// Package connect implements `odradek connect`: it runs connectors in the foreground or as a
// worker, and manages those of a worker through its REST API.
package connect
