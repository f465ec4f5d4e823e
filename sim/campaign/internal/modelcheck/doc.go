// Package modelcheck sends random requests in every version to a single node, and compares each
// response with sim/model. It uses only its own topics and groups. Read client.go first.
package modelcheck
