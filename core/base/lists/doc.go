// Package lists treats short slices, such as the replicas of a partition, as ordered sets.
package lists
