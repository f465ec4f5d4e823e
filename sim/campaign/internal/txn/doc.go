// Package txn is the transaction workload: transactional producers that commit, abort, time out and
// fence each other, and consume-transform-produce clients. Each scan checks the committed records
// and offsets with jepsen/check/transactions. Read workload.go first.
package txn
