// Package platform tests all features together, on real processes. Run it with `make platform`.
//
//	PostgreSQL --Avro source--> orders --+--> PostgreSQL sink
//	                                     +--> S3 sink
//	                                     +--> stream application --+--> charges --+--> HTTP sink
//	                                                               |              +--> queue
//	                                                               +--> totals -----> HTTP sink
//
// The cluster has three nodes with TLS, SCRAM and ACLs, and tiers its topics to SeaweedFS. After
// each event, the test compares the five far ends with the source table.
package platform
