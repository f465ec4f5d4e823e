// Package saslcheck verifies the credentials of an HTTP client by presenting them to a broker. The
// web console and the schema registry therefore have no users of their own.
//
// It never reports an outage as a rejection.
package saslcheck
