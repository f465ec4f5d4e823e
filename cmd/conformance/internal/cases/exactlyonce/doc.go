// Package exactlyonce has the long check exactly-once and the case streams-group/word-count. Both
// need javac and a class path with Connect and Streams.
//
// The long check runs a three-node cluster and two applications. A distributed Connect worker
// copies a growing file to a topic, and a Streams application (WordCount.java) counts its words,
// both with exactly-once semantics. For -time (default 30 minutes), one of the five processes is
// killed and restarted every 2 to 4 seconds; an application is killed only after it has committed.
// read_committed consumers during and after the run must see each line once and in order, and each
// word's count must rise in steps of 1 to its total.
//
// The check also fails if an application commits nothing for two minutes, is killed fewer than two
// times, or leaves no aborted record. Applications that exit on their own are restarted and
// counted. Data and logs are kept on failure or with -keep DIR. To see the check fail, pass
// -at-least-once connect or -at-least-once streams, which runs that application without
// transactions.
//
// Read run.go first, then checker.go.
package exactlyonce
