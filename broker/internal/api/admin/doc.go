// Package admin serves the administrative APIs: configs, ACLs, quotas, credentials and record
// deletion. It serves reads from the shard's metadata image, and forwards metadata
// changes to the active controller.
//
// It also serves client telemetry (telemetry.go). Each API has a file named after its key. Read
// handler.go first.
package admin
