// Package ledger records what the clients of a scenario sent, were told and received, and derives
// the measures of a run by comparing that with the partitions' logs.
//
// Every record has an ID, so records with equal values are distinct. A measure that depends on an
// unavailable log is unknown, never zero. Measuring changes nothing.
//
// "The log" is that of the leader that the controller has chosen, including its uncommitted end,
// and as if compaction, retention and delete-records had removed nothing. The final figures take
// its records from the history's last scan.
//
// The history's checker finds the same loss, with three exceptions. It does not count acks=0 as an
// acknowledgement, it cannot see a loss that a later cleanup could explain, and it reports a
// committed record that the log has aborted as a poll-skip.
//
// Read ledger.go first. docs/reference/scenarios.md defines the measures for users.
package ledger
