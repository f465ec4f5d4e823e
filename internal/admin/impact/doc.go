// Package impact works out what a change to topics, configs, groups or queues would destroy, for
// the previews and guards of the CLI and the console.
//
// Measurements are best effort and limited in time: a missing permission or an offline partition
// makes a preview less precise, and never makes it fail. Start with impact.go.
package impact
