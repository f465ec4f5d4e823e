// Package share has the share/* cases. They run the share consumers of franz-go and Java, and
// Kafka's share group tools, against the suite's broker and against a new cluster of three nodes.
// Each job must arrive with exactly the expected delivery counts, and the lag must reach 0.
package share
