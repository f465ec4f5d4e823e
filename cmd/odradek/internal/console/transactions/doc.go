// Package transactions is the console's section for transactional IDs and hanging transactions.
//
// It must never write an abort marker for a transaction that a coordinator reports, because the
// coordinator might still commit it. Read transactions.go first.
package transactions
