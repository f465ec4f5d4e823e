// Package selection parses the topics and partitions named on a command line and checks that they
// exist.
package selection
