// Package usage is the report of disk usage and replica sizes that each broker sends to the active
// controller, for the healer.
//
// The controller cannot request the sizes with DescribeLogDirs: a dedicated controller has neither
// the settings of the inter-broker listener nor that permission. A heartbeat is no carrier either,
// because a large report would delay it. The report is therefore a tagged field of an otherwise
// empty AssignReplicasToDirs request.
package usage
