// Command odradekd runs a broker. It takes the flags, files and environment variables of
// `odradek serve`, except those of the web console and the schema registry.
//
// It must link only what a broker needs: no simulator, connector or Kafka client library. That
// keeps its build time at about a third of odradek's; imports_test.go enforces it.
package main
