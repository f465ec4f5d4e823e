// Package reserved recognizes the topics, users, quotas and ACLs that belong to one workload, so
// that the checks of another workload can skip them without importing it.
package reserved
