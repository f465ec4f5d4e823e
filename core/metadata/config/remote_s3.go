package config

// Settings of the S3 client for tiered storage.
const (
	RemoteS3Endpoint          = "remote.storage.s3.endpoint"
	RemoteS3Region            = "remote.storage.s3.region"
	remoteS3PathStyle         = "remote.storage.s3.path.style.access.enabled"
	RemoteS3CAFile            = "remote.storage.s3.ca.file"
	RemoteS3Checksum          = "remote.storage.s3.checksum"
	RemoteS3CredentialsSource = "remote.storage.s3.credentials.source"
	RemoteS3AccessKeyID       = "remote.storage.s3.access.key.id"
	RemoteS3SecretAccessKey   = "remote.storage.s3.secret.access.key"
	remoteS3SessionToken      = "remote.storage.s3.session.token"
	RemoteS3CredentialsFile   = "remote.storage.s3.credentials.file"
	RemoteS3Profile           = "remote.storage.s3.profile"
	remoteS3RoleARN           = "remote.storage.s3.role.arn"
	remoteS3RoleExternalID    = "remote.storage.s3.role.external.id"
	remoteS3Encryption        = "remote.storage.s3.ssea.name"
	remoteS3KMSKeyID          = "remote.storage.s3.sse.kms.key.id"
	remoteS3CustomerKey       = "remote.storage.s3.sse.customer.key"
)

// RemoteS3 holds the settings remote.storage.s3.*, some of which are secret. The zero value of each
// field selects the setting's default.
type RemoteS3 struct {
	Endpoint, Region string
	// VirtualHosts is set if the bucket is in the host of URLs instead of their path.
	VirtualHosts     bool
	CAFile, Checksum string

	CredentialsSource                          string
	AccessKeyID, SecretAccessKey, SessionToken string
	CredentialsFile, Profile                   string
	RoleARN, RoleExternalID                    string

	// Encryption is the server-side encryption: AES256 or aws:kms. CustomerKey is in base64.
	Encryption, KMSKeyID, CustomerKey string
}

func remoteS3Definitions() []Definition {
	return []Definition{
		{Name: RemoteS3Endpoint, Type: String, Unset: true,
			Doc: "The S3 server for tiered storage, such as https://host:9000. Defaults to the variable" +
				" AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, unless AWS_IGNORE_CONFIGURED_ENDPOINT_URLS is" +
				" true, or else to that of AWS."},
		{Name: RemoteS3Region, Type: String, Unset: true,
			Doc: "The region of the bucket. Defaults to the variable AWS_REGION, AWS_DEFAULT_REGION or" +
				" else us-east-1."},
		{Name: remoteS3PathStyle, Type: Boolean, Default: "true",
			Doc: "Whether the bucket is in the path of URLs instead of their host."},
		{Name: RemoteS3CAFile, Type: String, Unset: true,
			Doc: "A PEM file with the certificate authorities of the S3 server. Defaults to the variable" +
				" AWS_CA_BUNDLE, or else the system's authorities."},
		{Name: RemoteS3Checksum, Type: String, Unset: true, check: either("crc32c", "md5"),
			Doc: "The checksum with which the S3 server verifies uploads. Defaults to crc32c on AWS." +
				" Elsewhere it defaults to md5, which needs more CPU time, because some servers ignore" +
				" CRC32C."},
		{Name: RemoteS3CredentialsSource, Type: String, Default: "default",
			check: either("default", "keys", "file", "web", "instance", "none"),
			Doc: "The source of credentials if no access key or credentials file is set: keys (the" +
				" variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY), web (AWS_WEB_IDENTITY_TOKEN_FILE" +
				" and AWS_ROLE_ARN), default (keys if set, otherwise web), file (AWS_SHARED_CREDENTIALS_FILE" +
				" or ~/.aws/credentials), instance (the role of the instance, container or pod) or none" +
				" (unsigned requests). Only instance contacts instance metadata."},
		{Name: RemoteS3AccessKeyID, Type: Password, Unset: true,
			Doc: "The access key for the bucket."},
		{Name: RemoteS3SecretAccessKey, Type: Password, Unset: true,
			Doc: "The secret of the access key."},
		{Name: remoteS3SessionToken, Type: Password, Unset: true,
			Doc: "The token of a temporary access key."},
		{Name: RemoteS3CredentialsFile, Type: String, Unset: true,
			Doc: "An AWS credentials file with the access key. It is read again when it changes."},
		{Name: RemoteS3Profile, Type: String, Unset: true,
			Doc: "The profile in the credentials file. Defaults to \"default\"."},
		{Name: remoteS3RoleARN, Type: String, Unset: true,
			Doc: "A role to assume with the credentials."},
		{Name: remoteS3RoleExternalID, Type: Password, Unset: true,
			Doc: "The external ID that the role requires."},
		{Name: remoteS3Encryption, Type: String, Unset: true, check: either("AES256", "aws:kms"),
			Doc: "The server-side encryption that uploads request. Defaults to that of the bucket. Use" +
				" AES256 for SSE-S3 and SSE-C, and aws:kms for SSE-KMS."},
		{Name: remoteS3KMSKeyID, Type: String, Unset: true,
			Doc: "The key for aws:kms."},
		{Name: remoteS3CustomerKey, Type: Password, Unset: true,
			Doc: "Your own key for AES256: 32 bytes in base64. Objects are unreadable without it, so" +
				" it cannot be added, changed or removed once the store is in use. Keep a copy outside" +
				" the cluster, because a restore needs it."},
	}
}

func (l Layers) remoteS3() RemoteS3 {
	return RemoteS3{
		Endpoint:          l.brokerText(RemoteS3Endpoint),
		Region:            l.brokerText(RemoteS3Region),
		VirtualHosts:      l.brokerText(remoteS3PathStyle) == "false",
		CAFile:            l.brokerText(RemoteS3CAFile),
		Checksum:          l.brokerText(RemoteS3Checksum),
		CredentialsSource: l.brokerText(RemoteS3CredentialsSource),
		AccessKeyID:       l.brokerText(RemoteS3AccessKeyID),
		SecretAccessKey:   l.brokerText(RemoteS3SecretAccessKey),
		SessionToken:      l.brokerText(remoteS3SessionToken),
		CredentialsFile:   l.brokerText(RemoteS3CredentialsFile),
		Profile:           l.brokerText(RemoteS3Profile),
		RoleARN:           l.brokerText(remoteS3RoleARN),
		RoleExternalID:    l.brokerText(remoteS3RoleExternalID),
		Encryption:        l.brokerText(remoteS3Encryption),
		KMSKeyID:          l.brokerText(remoteS3KMSKeyID),
		CustomerKey:       l.brokerText(remoteS3CustomerKey),
	}
}
