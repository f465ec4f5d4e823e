package s3

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/minio/minio-go/v7"

	"odradek/connect"
	"odradek/connect/internal/httptransport"
	"odradek/core/metadata/config"
	"odradek/netio/objectstore/s3client"
)

// responseTimeout bounds the wait for a response once its request has been sent.
const responseTimeout = time.Minute

const tlsPrefix = "s3."

var clientSettings = []connect.Setting{
	{Name: "s3.bucket.name", Required: true, Doc: "The bucket, which must exist."},
	{Name: "s3.region", Default: "us-west-2", Aliases: []string{"aws.region"},
		Doc: "The region of the bucket."},
	{Name: "store.url", Aliases: []string{"s3.endpoint", "s3.endpoint.url", "s3.url"},
		Doc: "The endpoint, such as https://host:9000. By default, the worker's " +
			"AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, unless AWS_IGNORE_CONFIGURED_ENDPOINT_URLS is " +
			"true, or else that of AWS. For a private CA, set s3.ssl.truststore.location or the " +
			"worker's AWS_CA_BUNDLE."},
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
		Doc: "The proxy, which must be an allowed host. With https://, the connection to the proxy " +
			"itself uses TLS. By default, the worker's HTTPS_PROXY, HTTP_PROXY and NO_PROXY " +
			"apply."},
	{Name: "s3.proxy.user", Doc: "The user for the proxy."},
	{Name: "s3.proxy.password", Type: connect.Password, Doc: "The password for the proxy."},
}

var clientNames = s3client.Names{
	Bucket:          "s3.bucket.name",
	Region:          "s3.region",
	Endpoint:        "store.url",
	Authorities:     tlsPrefix + config.SSLTruststoreLocation,
	Source:          providerClass,
	AccessKeyID:     "aws.access.key.id",
	SecretAccessKey: "aws.secret.access.key",
	File:            "aws.credentials.file",
	Profile:         "aws.profile",
	Instance:        "aws.instance.credentials.enable",
	Encryption:      "s3.ssea.name",
	KMSKeyID:        "s3.sse.kms.key.id",
	CustomerKey:     "s3.sse.customer.key",
	Environment:     "the worker's environment",
	Permissions: "s3:ListBucket, s3:GetObject, s3:PutObject, s3:DeleteObject, " +
		"s3:AbortMultipartUpload and s3:ListMultipartUploadParts",
}

func clientConfig(c connect.Config) s3client.Config {
	o := s3client.Config{
		Bucket:          c.String(clientNames.Bucket),
		Region:          c.String(clientNames.Region),
		Endpoint:        c.String(clientNames.Endpoint),
		VirtualHosts:    !c.Bool("s3.path.style.access.enabled"),
		Retries:         c.Int("s3.part.retries"),
		Source:          providers[simpleName(c.String(providerClass))],
		AccessKeyID:     c.String(clientNames.AccessKeyID),
		SecretAccessKey: c.String(clientNames.SecretAccessKey),
		SessionToken:    c.String("aws.session.token"),
		File:            c.String(clientNames.File),
		Instance:        c.Bool(clientNames.Instance),
		RoleARN:         c.String(stsPrefix + "role.arn"),
		RoleSessionName: c.String(stsPrefix + "role.session.name"),
		RoleExternalID:  c.String(stsPrefix + "role.external.id"),
		STSRegion:       c.String(stsPrefix + "region"),
		Encryption:      c.String(clientNames.Encryption),
		KMSKeyID:        c.String(clientNames.KMSKeyID),
		CustomerKey:     c.String(clientNames.CustomerKey),
		Names:           clientNames,
	}
	if c.Has(clientNames.Profile) {
		o.Profile = c.String(clientNames.Profile)
	}
	return o
}

func validateClient(c connect.Config) error {
	var all []error
	for _, setting := range clientConfig(c).Check() {
		all = append(all, invalid(setting.Name, setting.Reason))
	}
	return errors.Join(all...)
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
func openStore(ctx context.Context, task *connect.Task, prefix string) (_ *store, err error) {
	c, access := task.Config, task.Access
	s := &store{bucket: c.String("s3.bucket.name"), logger: task.Logger,
		writer: fmt.Sprintf("%.8x", sha256.Sum256([]byte(task.Connector)))}
	s.unconditional.Store(!c.Bool("enable.conditional.writes"))
	if s.transport, err = newTransport(c, access); err != nil {
		return nil, err
	}
	s.transport.ResponseHeaderTimeout = responseTimeout
	s.transport.MaxIdleConnsPerHost = maxUploads
	if s.attributes, err = newAttributes(c); err != nil {
		return nil, err
	}
	client, err := s3client.New(clientConfig(c),
		s3client.Access{Transport: s.transport, ReadFile: access.ReadFile, CheckURL: access.CheckURL})
	if err != nil {
		return nil, err
	}
	s.client = client.Core
	s.encryption, s.customerKey = client.Encryption, client.CustomerKey
	if err := s.checkBucket(ctx, prefix); err != nil {
		s.transport.CloseIdleConnections()
		return nil, err
	}
	return s, nil
}

// checkBucket lists the sink's prefix, because a policy that is limited to it denies HeadBucket. A
// denied listing is left to the surveys, which may not need one; see unlisted.go.
func (s *store) checkBucket(ctx context.Context, prefix string) error {
	var err error
	options := minio.ListObjectsOptions{Prefix: prefix, MaxKeys: 1}
	for first := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		err = first.Err
		break
	}
	switch code := responseOf(err).Code; {
	case err == nil:
		return ctx.Err()
	case code == minio.AccessDenied:
		s.logger.Warn("cannot list topics.dir; check s3.bucket.name, and allow s3:ListBucket",
			"bucket", s.bucket, "prefix", prefix, "error", err)
		return nil
	case code == minio.NoSuchBucket:
		return fmt.Errorf("bucket %s does not exist; create it at %v, or correct s3.bucket.name",
			s.bucket, s.client.EndpointURL())
	}
	remedy := cmp.Or(clientNames.Remedy(err),
		"check store.url, s3.region, any proxy and the credentials")
	return fmt.Errorf("open bucket %s (%s): %w", s.bucket, remedy, err)
}
