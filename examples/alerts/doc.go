// Alerts reports each 10-second window in which a service's mean latency exceeds 500 ms.
//
// The topic "latencies" has a service as the key and milliseconds as decimal text as the value.
// Alerts go to the topic "alerts", and malformed records to "latencies-dead".
package main
