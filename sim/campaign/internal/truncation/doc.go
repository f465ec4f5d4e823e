// Package truncation runs one partition log on a machine without a broker. It appends and truncates
// as a follower does, under the run's disk faults, and checks the log after every recovery.
package truncation
