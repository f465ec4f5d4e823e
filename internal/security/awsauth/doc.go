// Package awsauth selects the endpoint and the credentials of an S3 client, by the same rules for
// the S3 sink and for tiered storage.
//
// What it must never do: fall back from the selected source of credentials to another, contact
// instance metadata unless Options.Instance is set, or run a credential_process.
//
// Read credentials.go first.
package awsauth
