// Package groupfuzz sends group coordinators unusual requests, mixing the classic and the consumer
// protocol. It checks that each request gets a response, that no UNKNOWN_SERVER_ERROR is
// unexplained and that no partition has two owners. Read fuzzer.go first.
package groupfuzz
