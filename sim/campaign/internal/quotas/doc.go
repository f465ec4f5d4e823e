// Package quotas sets client quotas and exceeds them over several connections. The broker must
// throttle the client to its quota, but not below it. Read flood.go first.
package quotas
