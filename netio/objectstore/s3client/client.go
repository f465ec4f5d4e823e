package s3client

import (
	"net/http"
	"net/url"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// Access is how a client reaches servers and files.
type Access struct {
	// Transport must have a Proxy function.
	Transport *http.Transport
	ReadFile  func(path string) ([]byte, error)
	// CheckURL, if set, may reject the endpoint, or a request that bypasses Transport.Proxy.
	CheckURL func(*url.URL) error
}

// Client is a configured client. It is safe for concurrent use.
type Client struct {
	*minio.Core
	// Encryption is for the requests that create an object, and CustomerKey for all others that access
	// one. Either may be nil.
	Encryption, CustomerKey encrypt.ServerSide

	bucket, host string
	options      minio.Options
	// etagForm is the form of If-Match that the server has accepted.
	etagForm atomic.Int32
}

// New returns a client. It reads local credentials, but makes no request.
func New(o Config, access Access) (_ *Client, err error) {
	if invalid := o.Check(); len(invalid) > 0 {
		return nil, invalid[0]
	}
	endpoint, _ := o.endpoint() // Check has accepted it, and the encryption
	c := &Client{bucket: o.Bucket, host: endpoint.Host, options: minio.Options{
		Secure:       endpoint.Scheme == "https",
		Region:       o.Region,
		MaxRetries:   o.Retries + 1, // it counts attempts
		BucketLookup: minio.BucketLookupPath,
	}}
	c.Encryption, _ = o.encryption()
	if c.Encryption != nil && c.Encryption.Type() == encrypt.SSEC {
		c.CustomerKey = c.Encryption
	}
	if o.VirtualHosts {
		c.options.BucketLookup = minio.BucketLookupDNS
		endpoint.Host = o.Bucket + "." + endpoint.Host
	}
	if access.CheckURL != nil {
		if err := access.CheckURL(endpoint); err != nil {
			return nil, err
		}
	}
	if c.options.Creds, err = o.credentials(access); err != nil {
		return nil, err
	}
	c.Core, err = c.Through(access.Transport)
	return c, err
}

// Through returns a client with the same settings and another transport.
func (c *Client) Through(transport http.RoundTripper) (*minio.Core, error) {
	options := c.options
	options.Transport = transport
	core, err := minio.NewCore(c.host, &options)
	if err == nil {
		core.SetS3EnableDualstack(false) // dual-stack would change the configured host
	}
	return core, err
}
