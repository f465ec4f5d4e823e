// Package basic checks that each client reads what every other client wrote, with every codec. It
// also covers Kafka's Java tools, admin commands, start positions and fetch sessions.
package basic
