// Command streamsbench compares package streams with Kafka Streams on word count
// and five Nexmark queries, and measures Pebble's memory as state grows tenfold.
// It runs in a checkout, starts its own broker, and needs Linux, a JDK and the jars
// of Apache Kafka.
//
//	go run ./dev/bench/streamsbench --kafka-classpath 'kafka/libs/*'
//
// With --baseline-apps, it compares with an earlier version of package streams instead.
//
// It never reports a comparison whose two outputs differ.
//
// Read compare.go first. docs/reference/measurements.md has our results.
//
// # Method
//
// The queries adapt Nexmark, but read and count only the events that they need, so published
// results are not comparable. Both sides use one broker with flush.policy=background, the same
// input and encoding, one partition and one thread. They run exactly once with commits every 100
// ms. The disk stores are Pebble and RocksDB at their defaults. Java has handwritten serdes, its
// default cache, the serial collector and a heap that grows from 192 MiB (--java-options), which
// determines its resident memory. Go has its runtime's defaults.
//
// The applications are paused while input is produced, and then run in turn until they have
// committed it. The figures are input records per CPU second and the peak memory of the application
// alone. Raise --warm-up if the JIT's share exceeds 20%. For q8 and q11, prefer the disk rows: each
// lookup in Java's in-memory window and session stores visits thousands of timestamps.
//
// With Pebble's default budget, growing from 200,000 to 2 million random keys raised the peak
// memory only from 82 to 125 MiB, but lowered the records per CPU second from 187,000 to 33,000.
//
// With --baseline-apps DIR, DIR holds the other build's programs from
// ./dev/bench/streamsbench/internal/. A ratio is the median of alternating rounds, which can differ
// by 30%. One partition omits the cost of time order among several writers; BenchmarkBacklog in
// streams/internal/engine measures that.
//
// # The cost of time order
//
// The queries branch-merge, two-joins and own-aggregate (shapes.go) need no Java. Each processes a
// backlog in three partitions, by default and with Config.ArrivalOrder, in the benchmark's own
// process. The time runs from the first event until a consumer has read the last committed result,
// and is the median of three runs. Each event must have one result, which by default must be that
// of time order. A run that reaches --backlog-timeout is rated by the results that it has by then.
package main
