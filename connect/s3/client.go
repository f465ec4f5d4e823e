package s3

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"odradek/connect"
)

// responseTimeout bounds the wait for a response once its request has been sent.
const responseTimeout = time.Minute

var clientSettings = []connect.Setting{
	{Name: "s3.bucket.name", Required: true, Doc: "The bucket, which must exist."},
	{Name: "s3.region", Default: "us-west-2", Doc: "The region of the bucket."},
	{Name: "store.url", Doc: "The endpoint, such as https://host:9000. By default, that of AWS."},
	{Name: "storage.class", Type: connect.Class, Default: "S3Storage", Doc: "The kind of store.",
		Values: classNames("io.confluent.connect.s3.storage.", "S3Storage")},
	{Name: "s3.path.style.access.enabled", Type: connect.Boolean, Default: "true",
		Doc: "Put the bucket in the path of URLs instead of their host."},
	{Name: "s3.part.retries", Type: connect.Int, Default: "3",
		Doc: "How often a request is retried before the task restarts."},
	{Name: "s3.part.size", Type: connect.Int, Doc: "Has no effect: an object is one part."},
	{Name: "s3.ssea.name", Values: []string{"AES256", "aws:kms", ""},
		Doc: "The server-side encryption. By default, that of the bucket."},
	{Name: "s3.sse.kms.key.id", Doc: "The key for aws:kms."},
}

var regionName = regexp.MustCompile(`^[\w-]{1,63}$`)

func endpoint(c connect.Config) (*url.URL, error) {
	if err := s3utils.CheckValidBucketName(c.String("s3.bucket.name")); err != nil {
		return nil, invalid("s3.bucket.name", err.Error())
	}
	region := c.String("s3.region")
	if !regionName.MatchString(region) {
		return nil, invalid("s3.region", "must be a region name, such as eu-west-1")
	}
	u, err := url.Parse(cmp.Or(c.String("store.url"), "https://s3."+region+".amazonaws.com"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" ||
		strings.TrimSuffix(u.String(), "/") != u.Scheme+"://"+u.Host {
		return nil, invalid("store.url", "must be http(s)://HOST[:PORT], without a user or a path")
	}
	return u, nil
}

func encryption(c connect.Config) (sse encrypt.ServerSide, err error) {
	switch name, key := c.String("s3.ssea.name"), c.String("s3.sse.kms.key.id"); {
	case name == "aws:kms":
		sse, err = encrypt.NewSSEKMS(key, nil)
	case key != "":
		err = invalid("s3.sse.kms.key.id", "requires s3.ssea.name=aws:kms")
	case name == "AES256":
		sse = encrypt.NewSSE()
	}
	return sse, err
}

// openStore creates a client that reaches only allowed hosts, and checks that the bucket exists.
func openStore(ctx context.Context, c connect.Config, access connect.Access) (*store, error) {
	u, err := endpoint(c)
	if err != nil {
		return nil, err
	}
	s := &store{bucket: c.String("s3.bucket.name"), transport: access.Transport()}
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
	if s.encryption, err = encryption(c); err != nil {
		return nil, err
	}
	if options.Creds, err = newCredentials(c, access, s.transport); err != nil {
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
		return nil, fmt.Errorf("open bucket %s (check store.url, s3.region and the credentials): %w",
			s.bucket, err)
	}
	return s, nil
}
