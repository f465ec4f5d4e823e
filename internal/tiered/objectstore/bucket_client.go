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

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"odradek/core/metadata/config"
	"odradek/internal/security/awsauth"
)

const (
	// bucketRequestsMax limits the requests in flight, and so the connections.
	bucketRequestsMax = 128
	connectTimeout    = 10 * time.Second
	// idleTimeout is below that of S3, so that a request rarely uses a connection that is closing.
	idleTimeout = 15 * time.Second
)

func openBucket(at config.RemoteLocation, s config.RemoteS3) (*bucket, error) {
	if err := s3utils.CheckValidBucketName(at.Bucket); err != nil {
		return nil, fmt.Errorf("%s: %w", config.RemoteStorageURL, err)
	}
	region := cmp.Or(s.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"), "us-east-1")
	if err := awsauth.CheckRegion(region); err != nil {
		return nil, fmt.Errorf("%s: %w", config.RemoteS3Region, err)
	}
	endpoint, err := awsauth.Endpoint(s.Endpoint, region)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", config.RemoteS3Endpoint, err)
	}
	auth := credentialOptions(s, region)
	if setting, reason := auth.Conflict(); setting != "" {
		return nil, fmt.Errorf("%s: %s", setting, reason)
	}
	// MaxRetries counts attempts. A retry would turn a conditional write whose response was lost
	// into a conflict.
	b := &bucket{name: at.Bucket, host: endpoint.Host,
		useMD5: s.Checksum == "md5" || s.Checksum == "" && !s3utils.IsAmazonEndpoint(*endpoint),
		options: minio.Options{Secure: endpoint.Scheme == "https", Region: region, MaxRetries: 1,
			BucketLookup: minio.BucketLookupPath}}
	if at.Prefix != "" {
		b.prefix = at.Prefix + "/"
	}
	if s.VirtualHosts {
		b.options.BucketLookup = minio.BucketLookupDNS
	}
	if b.transport, err = newTransport(s.CAFile); err != nil {
		return nil, err
	}
	b.options.Creds, err = auth.Credentials(
		awsauth.Access{Transport: b.transport, ReadFile: os.ReadFile})
	if err != nil {
		return nil, err
	}
	b.client, err = b.newClient(b.transport)
	return b, err
}

func (b *bucket) newClient(transport http.RoundTripper) (*minio.Core, error) {
	options := b.options
	options.Transport = transport
	client, err := minio.NewCore(b.host, &options)
	if err == nil {
		client.SetS3EnableDualstack(false) // dual-stack would change the configured host
	}
	return client, err
}

func credentialOptions(s config.RemoteS3, region string) awsauth.Options {
	return awsauth.Options{
		Source:          awsauth.Source(s.CredentialsSource),
		AccessKeyID:     s.AccessKeyID,
		SecretAccessKey: s.SecretAccessKey,
		SessionToken:    s.SessionToken,
		File:            s.CredentialsFile,
		Profile:         s.Profile,
		Instance:        s.CredentialsSource == "instance",
		RoleARN:         s.RoleARN,
		RoleSessionName: "odradek",
		RoleExternalID:  s.RoleExternalID,
		STSRegion:       region,
		Names: awsauth.Names{Source: config.RemoteS3CredentialsSource,
			AccessKeyID: config.RemoteS3AccessKeyID, SecretAccessKey: config.RemoteS3SecretAccessKey,
			File: config.RemoteS3CredentialsFile, Profile: config.RemoteS3Profile,
			Instance: config.RemoteS3CredentialsSource + "=instance", Environment: "the environment"},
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
