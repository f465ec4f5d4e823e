// Connector is a worker with a connector of its own, "counter", and the built-in file sink, which
// may write below the current directory. It connects to $ODRADEK_BOOTSTRAP, or else to
// 127.0.0.1:9092, and serves the REST API on the address of -listen. See docs/guides/connect.md.
package main
