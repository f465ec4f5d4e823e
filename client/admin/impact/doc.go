// Package impact works out what a change would destroy or whom it would lock out, for the previews
// and guards of the CLI and the console. The authz files cover ACLs, users and quotas, and the
// others topics, configs, groups and queues.
//
// Measurements are best effort and limited in time: a missing permission or an offline partition
// makes a preview less precise, and never makes it fail. Start with impact.go.
package impact
