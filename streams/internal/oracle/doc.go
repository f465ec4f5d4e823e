// Package oracle tests that package streams produces the same output as Kafka Streams 4.3.0.
//
// The Java program in recorder runs each topology in TopologyTestDriver, with RocksDB stores and
// without caching or throttled emission. Its seeded inputs include null and empty keys and values,
// duplicates, equal timestamps, window boundaries, and out-of-order and late records.
//
// The tests need no Java. They build the same topologies in Go and compare the keys, values,
// timestamps, headers and order of the output after every input: without commits, with commits,
// and with restarts from the changelogs. Start with replay_test.go.
//
// The deliberate differences are in differences_test.go, each with a minimal transcript. Inputs are
// never adjusted to avoid a difference. Instead, either the recorder corrects Java's behaviour with
// a setting or an extra step, and names the difference in a comment, or differences_test.go has a
// narrow exemption.
//
// # Transcripts
//
// Each topology has one file in testdata. A run starts with empty state. An input line holds the
// topic, key, value, timestamp and headers of a record, and is followed by its output:
//
//	run 1
//	in a X 12 h=0
//	 > a@10-20 1 12 h=0
//	in "" null 14
//
// Here a@10-20 is a windowed key, and "" is an empty key. The file keys.list has the encodings and
// partitions of keys.
//
// # Recording
//
// To add a topology, give it the same name in recorder/*Cases.java and *_cases_test.go. Then, in
// this directory and with Maven and JDK 17 or later:
//
//	recorder/record.sh testdata -Donly=NAME
//
// Without -Donly, this records all topologies. To compare on a corpus 30 times as large:
//
//	recorder/record.sh /tmp/corpus -Druns=120
//	LONG_TESTS=1 go test . -corpus /tmp/corpus
package oracle
