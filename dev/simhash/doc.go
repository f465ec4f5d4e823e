// Simhash prints the hashes of a fixed list of simulated runs, and of the scenario files that it is
// given. `make same-hashes` builds it for several platforms and compares the output.
package main
