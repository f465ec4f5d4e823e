package s3

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"odradek/connect"
	"odradek/connect/internal/httptransport"
	"odradek/core/metadata/config"
	"odradek/internal/security/awsauth"
)

// responseTimeout bounds the wait for a response once its request has been sent.
const responseTimeout = time.Minute

const tlsPrefix = "s3."

var clientSettings = []connect.Setting{
	{Name: "s3.bucket.name", Required: true, Doc: "The bucket, which must exist."},
	{Name: "s3.region", Default: "us-west-2", Aliases: []string{"aws.region"},
		Doc: "The region of the bucket."},
	{Name: "store.url", Aliases: []string{"s3.endpoint", "s3.endpoint.url", "s3.url"},
		Doc: "The endpoint, such as https://host:9000. By default, that of AWS."},
	{Name: "storage.class", Type: connect.Class, Default: "S3Storage", Doc: "The kind of store.",
		Values: classNames("io.confluent.connect.s3.storage.", "S3Storage")},
	{Name: "s3.path.style.access.enabled", Type: connect.Boolean, Default: "true",
		Aliases: []string{"s3.path.style.access"},
		Doc:     "Put the bucket in the path of URLs instead of their host."},
	{Name: "s3.part.retries", Type: connect.Int, Default: "3",
		Doc: "How often a request is retried before the task restarts."},
	{Name: "enable.conditional.writes", Type: connect.Boolean, Default: "true",
		Doc: "Have the store reject an upload whose key has been taken in the meantime."},
	{Name: "s3.proxy.url", Type: connect.Password,
		Doc: "The proxy. By default, the worker's HTTPS_PROXY or HTTP_PROXY."},
	{Name: "s3.proxy.user", Doc: "The user for the proxy."},
	{Name: "s3.proxy.password", Type: connect.Password, Doc: "The password for the proxy."},
}

func endpoint(c connect.Config) (*url.URL, error) {
	if err := s3utils.CheckValidBucketName(c.String("s3.bucket.name")); err != nil {
		return nil, invalid("s3.bucket.name", err.Error())
	}
	region := c.String("s3.region")
	if err := awsauth.CheckRegion(region); err != nil {
		return nil, invalid("s3.region", err.Error())
	}
	u, err := awsauth.Endpoint(c.String("store.url"), region)
	if err != nil {
		return nil, invalid("store.url", err.Error())
	}
	return u, nil
}

func proxy(c connect.Config) (*url.URL, error) {
	u, err := httptransport.ParseProxy(
		c.String("s3.proxy.url"), c.String("s3.proxy.user"), c.String("s3.proxy.password"))
	if err != nil {
		return nil, invalid("s3.proxy.url", err.Error())
	}
	return u, nil
}

func newTransport(c connect.Config, access connect.Access) (_ *http.Transport, err error) {
	o := httptransport.Options{TLS: c.Prefixed(tlsPrefix)}
	if o.Proxy, err = proxy(c); err != nil {
		return nil, err
	}
	if bundle := os.Getenv("AWS_CA_BUNDLE"); bundle != "" &&
		o.TLS[config.SSLTruststoreLocation]+o.TLS[config.SSLTruststoreCertificates] == "" {
		certificates, err := os.ReadFile(bundle)
		if err != nil {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
		o.TLS[config.SSLTruststoreCertificates] = string(certificates)
	}
	return httptransport.New(access, o)
}

// openStore creates a client that reaches only allowed hosts, and checks that the bucket exists.
func openStore(ctx context.Context, task *connect.Task) (*store, error) {
	c, access := task.Config, task.Access
	u, err := endpoint(c)
	if err != nil {
		return nil, err
	}
	s := &store{bucket: c.String("s3.bucket.name"), logger: task.Logger,
		writer: fmt.Sprintf("%.8x", sha256.Sum256([]byte(task.Connector)))}
	s.unconditional.Store(!c.Bool("enable.conditional.writes"))
	if s.transport, err = newTransport(c, access); err != nil {
		return nil, err
	}
	s.transport.ResponseHeaderTimeout = responseTimeout
	s.transport.MaxIdleConnsPerHost = maxUploads
	options := minio.Options{Secure: u.Scheme == "https", Transport: s.transport,
		Region: c.String("s3.region"), MaxRetries: c.Int("s3.part.retries") + 1,
		BucketLookup: minio.BucketLookupPath}
	target := *u
	if !c.Bool("s3.path.style.access.enabled") {
		options.BucketLookup, target.Host = minio.BucketLookupDNS, s.bucket+"."+u.Host
	}
	if err := access.CheckURL(&target); err != nil {
		return nil, err
	}
	if s.attributes, err = newAttributes(c); err != nil {
		return nil, err
	}
	options.Creds, err = credentialOptions(c).Credentials(
		awsauth.Access{Transport: s.transport, ReadFile: access.ReadFile, CheckURL: access.CheckURL})
	if err != nil {
		return nil, err
	}
	if s.client, err = minio.NewCore(u.Host, &options); err != nil {
		return nil, err
	}
	s.client.SetS3EnableDualstack(false) // dual-stack would change the host that CheckURL approved
	if exists, err := s.client.BucketExists(ctx, s.bucket); !exists {
		s.transport.CloseIdleConnections()
		if err == nil {
			return nil, fmt.Errorf("bucket %s does not exist; create it", s.bucket)
		}
		remedy := "check store.url, s3.region, any proxy and the credentials"
		if errors.As(err, new(*tls.CertificateVerificationError)) {
			remedy = "for a private CA, set s3.ssl.truststore.location"
		}
		return nil, fmt.Errorf("open bucket %s (%s): %w", s.bucket, remedy, err)
	}
	return s, nil
}
