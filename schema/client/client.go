package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/schema"
)

const (
	timeoutDefault   = 30 * time.Second
	responseBytesMax = 1 << 30 // a list of all schemas can be large
)

// Config locates a registry.
type Config struct {
	// URLs lists the registry's instances, separated by commas. A URL can contain credentials and a
	// path, such as /contexts/.staging. Its scheme defaults to http.
	URLs string
	// User and Password are for Basic authentication, and Token is a bearer token.
	User, Password, Token string
	// Transport has the TLS and proxy settings. The default is http.DefaultTransport.
	Transport http.RoundTripper
	// Timeout bounds a request to one instance. The default is 30 seconds.
	Timeout time.Duration
}

// Client is a schema.Registry. It is safe for concurrent use.
type Client struct {
	instances []*sr.Client
	preferred atomic.Int32 // the instance that responded last
	context   string       // that the URLs select, or ""
}

// New validates the configuration. It sends no request.
func New(config Config) (*Client, error) {
	options := []sr.ClientOpt{sr.UserAgent("odradek"), sr.HTTPClient(&http.Client{
		Transport: transport{cmp.Or(config.Transport, http.DefaultTransport)},
		Timeout:   cmp.Or(config.Timeout, timeoutDefault),
		// A redirect would turn a POST into a GET, and could lead to any host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	})}
	if config.User != "" || config.Password != "" {
		options = append(options, sr.BasicAuth(config.User, config.Password))
	}
	if config.Token != "" {
		options = append(options, sr.BearerToken(config.Token))
	}
	urls, err := ParseURLs(config.URLs)
	if err != nil {
		return nil, err
	}
	c := &Client{context: contextOf(urls[0])}
	for _, u := range urls {
		instance, err := sr.NewClient(append(options, sr.URLs(u.String()))...)
		if err != nil {
			return nil, err
		}
		c.instances = append(c.instances, instance)
	}
	return c, nil
}

// contextOf returns the context that a URL ends with, or "".
func contextOf(u *url.URL) string {
	_, name, _ := strings.Cut(u.Path, "/contexts/")
	if name = strings.Trim(name, ":/"); name == "" || strings.Contains(name, "/") {
		return ""
	}
	return "." + strings.TrimPrefix(name, ".")
}

// Context returns the context that the URLs select, such as ".staging", or "" if they select none.
func (c *Client) Context() string { return c.context }

// ParseURLs parses Config.URLs. Its errors do not quote them, because they can contain a password.
func ParseURLs(list string) (urls []*url.URL, err error) {
	for text := range strings.SplitSeq(list, ",") {
		if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
			text = "http://" + text
		}
		u, err := url.Parse(text)
		if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, errors.New("a schema registry URL has the form http://host:8081 or " +
				"https://host:8081; separate several with commas")
		}
		urls = append(urls, u)
		if contextOf(u) != contextOf(urls[0]) { // a failover would change the meaning of each ID
			return nil, errors.New("the schema registry URLs select different contexts; " +
				"end each with the same /contexts/.NAME")
		}
	}
	return urls, nil
}

// Do sends a request with a JSON body, unless that is nil, and decodes the response into result,
// unless that is nil. Build the path with Path. If an instance is unavailable, Do tries each of the
// others once. The error wraps a class of package schema, and any *sr.ResponseError.
func (c *Client) Do(
	ctx context.Context, method, path string, query url.Values, body, result any,
) (err error) {
	ctx = sr.WithParams(ctx, sr.RawParams(query))
	first := int(c.preferred.Load())
	for n := range c.instances {
		i := (first + n) % len(c.instances)
		err = classify(c.instances[i].Do(ctx, method, path, body, result))
		if !errors.Is(err, schema.ErrUnavailable) {
			c.preferred.Store(int32(i))
			break
		}
	}
	return err
}

// Path joins segments, such as subjects, into an escaped path.
func Path(segments ...string) string {
	var path strings.Builder
	for _, s := range segments {
		if s == "." || s == ".." { // URL libraries would resolve these
			path.WriteString("/" + strings.Repeat("%2E", len(s)))
		} else {
			path.WriteString("/" + url.PathEscape(s))
		}
	}
	return path.String()
}

// VersionSegment returns a version number, or schema.Latest, as a path segment.
func VersionSegment(version int) string {
	if version == schema.Latest {
		return "latest"
	}
	return strconv.Itoa(version)
}

// ByID implements schema.Registry.
func (c *Client) ByID(ctx context.Context, subject string, id int) (schema.Version, error) {
	var query url.Values
	if subject != "" {
		query = url.Values{"subject": {subject}}
	}
	v, err := c.version(ctx, http.MethodGet, Path("schemas", "ids", strconv.Itoa(id)), query, nil)
	if in, name := schema.SplitSubject(subject); errors.Is(err, schema.ErrNotFound) && name != "" {
		// Some registries require the subject to have the schema, but records get copied between topics.
		return c.ByID(ctx, schema.JoinSubject(in, ""), id)
	}
	v.ID = id
	return v, err
}

// ByGUID implements schema.Registry.
func (c *Client) ByGUID(ctx context.Context, guid string) (schema.Version, error) {
	return c.version(ctx, http.MethodGet, Path("schemas", "guids", guid), nil, nil)
}

// ByVersion implements schema.Registry.
func (c *Client) ByVersion(
	ctx context.Context, subject string, version int,
) (schema.Version, error) {
	path := Path("subjects", subject, "versions", VersionSegment(version))
	return c.version(ctx, http.MethodGet, path, flag("deleted", version != schema.Latest), nil)
}

// Lookup implements schema.Registry.
func (c *Client) Lookup(
	ctx context.Context, subject string, d schema.Definition, normalize bool,
) (schema.Version, error) {
	return c.version(ctx, http.MethodPost, Path("subjects", subject), flag("normalize", normalize), d)
}

// Register implements schema.Registry.
func (c *Client) Register(
	ctx context.Context, subject string, d schema.Definition, normalize bool,
) (int, error) {
	return c.register(ctx, subject, flag("normalize", normalize), d)
}

// RegisterAfter is like Register, but fails with CodeOvertaken rather than add a version to a
// subject that has a higher one than the given. Other registries than Odradek's ignore that.
func (c *Client) RegisterAfter(
	ctx context.Context, subject string, d schema.Definition, normalize bool, version int,
) (int, error) {
	query := url.Values{"afterVersion": {strconv.Itoa(version)}}
	maps.Copy(query, flag("normalize", normalize))
	return c.register(ctx, subject, query, d)
}

func (c *Client) register(
	ctx context.Context, subject string, query url.Values, body any,
) (int, error) {
	var response struct{ ID *int }
	err := c.Do(ctx, http.MethodPost, Path("subjects", subject, "versions"), query, body, &response)
	if err != nil {
		return 0, err
	} else if response.ID == nil {
		return 0, errNoRegistry
	}
	return *response.ID, nil
}

var errNoRegistry = fmt.Errorf(
	"%w: the response is not that of a registry; check the URL", schema.ErrUnavailable)

func (c *Client) version(
	ctx context.Context, method, path string, query url.Values, body any,
) (v schema.Version, err error) {
	if err = c.Do(ctx, method, path, query, body, &v); err == nil && v.Text == "" {
		err = errNoRegistry
	}
	return v, err
}

func flag(name string, set bool) url.Values {
	if !set {
		return nil
	}
	return url.Values{name: {"true"}}
}

// transport requests the newer response fields, such as guid, and bounds responses.
type transport struct{ http.RoundTripper }

func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	request.Header.Set("Confluent-Accept-Unknown-Properties", "true")
	response, err := t.RoundTripper.RoundTrip(request)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, responseBytesMax)
	}
	return response, err
}
