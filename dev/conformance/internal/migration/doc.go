// Package migration tests clusters that mix Apache Kafka and Odradek nodes, by following
// docs/operate/migration.md under load.
//
//	static      replace three nodes with static voters one by one, and put Kafka back
//	secured     the same with dynamic voters, three dedicated controllers, SASL_SSL, ACLs
//	            and two log directories
//	kerberos    the same as static, with GSSAPI on all listeners, mapped names and ACLs;
//	            needs MIT Kerberos
//	sole-voter  the same as static, but only one of the three brokers is a controller
//	add-broker  add an Odradek broker to Kafka, reassign partitions to it, and remove it
//	new-disks   start Odradek on an empty directory under a Kafka controller, and vice versa
//	kill        kill -9 nodes of a mixed cluster, and put Kafka back
//
// The class path selects Kafka's version. Share groups and KIP-848 groups are part of the load if
// the cluster has their features.
//
// Invariants: both programs run a node from the same server.properties and directories, with
// default quorum, broker session and replication timeouts. After every step, each client makes
// progress, admin requests work through every broker, and the feature levels are unchanged. At the
// end, the clients' history shows no loss or duplication.
//
// Pauses in producing are reported but must never fail a case, because they depend on the machine's
// load.
//
// Read cases.go first, then steps.go.
package migration
