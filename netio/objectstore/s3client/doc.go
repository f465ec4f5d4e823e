// Package s3client configures the S3 client of tiered storage, the CLI and the S3 sink: its
// endpoint, credentials and encryption, the form of its conditions, and remedies for its errors.
//
// What it must never do: fall back from the selected source of credentials to another, contact
// instance metadata unless Config.Instance is set, or run a credential_process.
//
// Read config.go first.
package s3client
