package objectstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"odradek/core/metadata/config"
	"odradek/netio/objectstore/s3client"
)

const (
	// bucketRequestsMax limits the requests in flight, and so the connections.
	bucketRequestsMax = 128
	connectTimeout    = 10 * time.Second
	// idleTimeout is below that of S3, so that a request rarely uses a connection that is closing.
	idleTimeout = 15 * time.Second
)

// The settings for server-side encryption.
const (
	EncryptionSetting  = "remote.storage.s3.ssea.name"
	KMSKeySetting      = "remote.storage.s3.sse.kms.key.id"
	CustomerKeySetting = "remote.storage.s3.sse.customer.key"
	// CustomerKeyVariable sets CustomerKeySetting for a node or a command.
	CustomerKeyVariable = "ODRADEK_REMOTE_STORAGE_S3_SSE_CUSTOMER_KEY"
)

var settingNames = s3client.Names{
	Bucket:          config.RemoteStorageURL,
	Region:          config.RemoteS3Region,
	Endpoint:        config.RemoteS3Endpoint,
	Authorities:     config.RemoteS3CAFile,
	Source:          config.RemoteS3CredentialsSource,
	AccessKeyID:     config.RemoteS3AccessKeyID,
	SecretAccessKey: config.RemoteS3SecretAccessKey,
	File:            config.RemoteS3CredentialsFile,
	Profile:         config.RemoteS3Profile,
	Instance:        config.RemoteS3CredentialsSource + "=instance",
	Encryption:      EncryptionSetting,
	KMSKeyID:        KMSKeySetting,
	CustomerKey:     CustomerKeySetting + " ($" + CustomerKeyVariable + ")",
	Environment:     "the environment",
	Permissions:     "s3:GetObject and s3:ListBucket, and for writes s3:PutObject and s3:DeleteObject",
}

func openBucket(at config.RemoteLocation, s config.RemoteS3, versioned func()) (*bucket, error) {
	transport, err := newTransport(s.CAFile)
	if err != nil {
		return nil, err
	}
	client, err := s3client.New(clientConfig(at.Bucket, s),
		s3client.Access{Transport: transport, ReadFile: os.ReadFile})
	if err != nil {
		return nil, err
	}
	b := &bucket{name: at.Bucket, transport: transport, client: client, versioned: versioned}
	onAWS := s3utils.IsAmazonEndpoint(*client.EndpointURL())
	b.useMD5 = s.Checksum == "md5" || (s.Checksum == "" && !onAWS)
	if at.Prefix != "" {
		b.prefix = at.Prefix + "/"
	}
	return b, nil
}

// clientConfig allows no retries, which would turn a conditional write whose response was lost into
// a conflict.
func clientConfig(bucket string, s config.RemoteS3) s3client.Config {
	region := cmp.Or(s.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"), "us-east-1")
	return s3client.Config{
		Bucket:          bucket,
		Region:          region,
		Endpoint:        s.Endpoint,
		VirtualHosts:    s.VirtualHosts,
		Source:          s3client.Source(s.CredentialsSource),
		AccessKeyID:     s.AccessKeyID,
		SecretAccessKey: s.SecretAccessKey,
		SessionToken:    s.SessionToken,
		File:            s.CredentialsFile,
		Profile:         s.Profile,
		Instance:        s.CredentialsSource == "instance",
		RoleARN:         s.RoleARN,
		RoleSessionName: "odradek",
		RoleExternalID:  s.RoleExternalID,
		Encryption:      s.Encryption,
		KMSKeyID:        s.KMSKeyID,
		CustomerKey:     s.CustomerKey,
		Names:           settingNames,
	}
}

// newTransport returns a transport for HTTP/1.1, which gives each transfer its own connection.
func newTransport(caFile string) (*http.Transport, error) {
	t := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSHandshakeTimeout: connectTimeout,
		IdleConnTimeout:     idleTimeout,
		MaxIdleConnsPerHost: bucketRequestsMax,
		DisableCompression:  true,
	}
	setting := config.RemoteS3CAFile
	if caFile == "" {
		setting, caFile = "AWS_CA_BUNDLE", os.Getenv("AWS_CA_BUNDLE")
	}
	if caFile == "" {
		return t, nil
	}
	certificates, err := os.ReadFile(caFile)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	t.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	if !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(certificates) {
		return nil, fmt.Errorf("%s: %s has no certificate in PEM format", setting, caFile)
	}
	return t, nil
}

// contextTransport sends every request with ctx.
type contextTransport struct {
	ctx  context.Context
	base http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t contextTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.base.RoundTrip(r.WithContext(t.ctx))
}
