// Package timeliness checks on idle brokers that long polls complete, dynamic settings apply and
// data expires on time (rules T-*). Busy clients would hide a missed timer or wake-up. Read
// checker.go first.
package timeliness
