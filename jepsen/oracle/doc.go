// Package oracle compares a broker's protocol behavior with Apache Kafka's. It runs scripts of
// valid, invalid and edge-case requests, and writes transcripts in which values specific to a run
// or machine are replaced by stable names. Kafka's transcripts are stored in testdata/kafka, and
// those of any other broker can be compared with them line by line.
//
// Run executes a script over a Transport: a real network (dev/oracle) or the simulated one. The
// package uses no goroutines, clock or network itself, and leaves all waiting to the transport. It
// never uses the broker's codecs, which could mask a bug: kmsg encodes requests and responses, and
// the package has its own record batch codec.
//
// Read scripts/metadata.txt with testdata/kafka/metadata.txt first, then run.go.
// Package core/wire describes the wire protocol.
//
// # Scripts
//
// A script has one statement per line. Bracketed values may span lines.
//
//	# a comment                                        copied to the transcript
//	topic orders partitions=3 cleanup.policy=compact   create a topic; its ID is $orders
//	send Metadata v0-13 {Topics: [{Topic: "$orders"}]} send a request in each version
//	b: send ...                                        the same on connection b
//	let id = Topics[0].TopicID                         set $id from the last response
//	define range = [{Name: "range"}]                   set $range to a value
//	post ... / receive                                 send now, read the response later
//	until Topics[0].ErrorCode == NONE send ...         retry until the condition holds
//	raw hex("ffffffff")                                send arbitrary bytes
//	groups                                             wait until all coordinators are loaded
//	sync                                               wait until all metadata is applied
//	close                                              close the connection
//	pause 100                                          wait 100 milliseconds
//	b: login {User: "alice"}                           reconnect and authenticate
//	allow alice READ TOPIC $orders                     create an ACL; also deny; $ord* is a prefix
//	revoke                                             delete all ACLs
//
// A body is JSON with kmsg's field names, and omitted fields have kmsg's defaults. In a string,
// "$orders" is the name of the script's topic and {v} is the request version. Byte values come
// from hex("00ff"), bytes("text"), repeat(value, times), cut(bytes, n), the consumer protocol's
// subscription({...}) and assignment({...}), and batch(...), which takes options and records:
//
//	batch(codec=gzip, pid=$p, epoch=0, seq=5, "value", "key"="value", "key"=null, "later"@10)
//
// `| edit` after the body corrupts the frame before it is sent; frame.apply lists the edits.
//
// # Recording
//
// After changing a script, start a fresh Apache Kafka 4.4 with Settings and run
//
//	go run ./dev/oracle record --bootstrap 127.0.0.1:9092
//
// The "cluster-" scripts need three fresh nodes with a static voter set. Their connection "active"
// goes to the active controller, and "standby" to another controller.
//
//	go run ./dev/oracle record --bootstrap HOST:PORT --controllers HOST:PORT,HOST:PORT,HOST:PORT
//
// The "secure-" scripts need one node that also has SecureSettings:
//
//	go run ./dev/oracle record --secure --bootstrap 127.0.0.1:9092
//
// The "tiered-" scripts need one node that also has TieredSettings and tiered-kafka.properties,
// which names two jars for its class path:
//
//	go run ./dev/oracle record --tiered --bootstrap 127.0.0.1:9092
//
// Review the diff, and note unexpected behavior in surprises.md. `go run ./dev/oracle compare`
// reports where another broker differs. The tests of sim/oracle compare Odradek in the simulator.
// A new Odradek cluster has a lower metadata.version than Kafka, and some scripts raise it. Compare
// "apiversions" before them, and "cluster-controllers" after "cluster-admin", as a full run does.
//
// # Invariants
//
//   - A script yields the same transcript on every fresh Apache Kafka 4.4 with Settings. Its
//     records are dated 2020, which distinguishes their timestamps from the broker's current time.
//   - A transcript shows exactly the fields that are on the wire in the response's version.
//   - A response that differs from its canonical encoding is marked with a "!" line.
//   - differences.txt lists every accepted difference with its reason, and has no unused entries.
package oracle
