// Package generate generates random client requests in every supported version. Most are valid and
// refer to existing resources; some have unusual values in one or two fields.
//
// An API without a dedicated generator gets empty requests with unusual field values, so new APIs
// are covered automatically.
//
// The package must never predict responses. It reads the model's state only to choose resources.
//
// Read generator.go first.
package generate
