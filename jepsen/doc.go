// Package jepsen has no code. Its folders judge a cluster from the outside, by what its clients
// saw. The simulator and the tests with real processes use the same checkers.
//
//	check       checks the history of a test for lost, duplicated and reordered records, and
//	            (in its folders) the histories of groups, queues and transactions
//	history     the file format in which any program can record a history, and its checker
//	oracle      request scripts, with the responses of Apache Kafka
//	live        injects faults into real broker processes under load
//	process     runs and measures child processes
//	testserver  starts PostgreSQL, S3 and Kerberos servers for tests
//	measure     what the benchmarks share
package jepsen
