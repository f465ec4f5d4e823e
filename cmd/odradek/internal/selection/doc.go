// Package selection parses the topics and partitions named on a command line and checks that they
// exist. It also parses a [Position] in a partition: earliest, latest, an offset, -N or @TIME.
package selection
