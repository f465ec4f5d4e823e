// Package saslcheck verifies the credentials of an HTTP client by presenting them to a broker. The
// web console, the schema registry and Connect workers therefore need no users of their own.
//
// It never reports an outage as a rejection.
package saslcheck
