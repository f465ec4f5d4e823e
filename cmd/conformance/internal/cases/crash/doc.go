// Package crash has the crash/* cases, which stop or kill the broker and check that it loses and
// duplicates no record.
package crash
