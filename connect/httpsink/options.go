package httpsink

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"odradek/connect"
)

const (
	maxBatchRecords = 100_000
	maxBatchBytes   = 64 << 20
)

var headerName = regexp.MustCompile("^[-!#$%&'*+.^_`|~0-9A-Za-z]+$")

// options are the parsed settings.
type options struct {
	template           string
	endpoint, tokenURL *url.URL
	method, keyHeader  string
	header             http.Header
	retry, reject      map[int]bool

	json                      bool
	prefix, separator, suffix string
	batchRecords, batchBytes  int
}

// parser collects invalid settings. Its messages never quote a value, which may be a secret.
type parser struct {
	connect.Config
	problems []error
}

func (p *parser) check(valid bool, name, message string) bool {
	if !valid {
		p.problems = append(p.problems, &connect.SettingError{Name: name, Message: message})
	}
	return valid
}

func parseOptions(config connect.Config) (*options, error) {
	p := &parser{Config: config}
	o := &options{
		template:     strings.TrimSpace(p.String("http.api.url")),
		endpoint:     p.url("http.api.url"),
		method:       p.String("request.method"),
		keyHeader:    strings.TrimSpace(p.String("idempotency.key.header")),
		header:       p.headers(),
		retry:        p.statuses("retry.on.status.codes"),
		reject:       p.statuses("reject.on.status.codes"),
		batchRecords: p.between("batch.max.size", 1, maxBatchRecords),
		batchBytes:   p.between("batch.max.bytes", 1, maxBatchBytes),
	}
	if !p.Has("retry.on.status.codes") {
		for status := range o.reject {
			delete(o.retry, status)
		}
	}
	p.between("max.retries", 0, math.MaxInt32)
	p.between("retry.backoff.ms", 0, math.MaxInt32)
	p.between("http.request.timeout.ms", 1, math.MaxInt32)
	p.check(o.keyHeader == "" || headerName.MatchString(o.keyHeader),
		"idempotency.key.header", "must be a header name")
	p.check(strings.Count(o.template, "${") ==
		strings.Count(o.template, "${key}")+strings.Count(o.template, "${topic}"),
		"http.api.url", "the only variables are ${topic} and ${key}")
	p.check(p.String("behavior.on.null.values") != "delete" || strings.Contains(o.template, "${key}"),
		"behavior.on.null.values", "delete requires ${key} in http.api.url")
	p.bodyFormat(o)
	p.authentication(o)
	return o, errors.Join(p.problems...)
}

func (p *parser) between(name string, low, high int) int {
	n := p.Int(name)
	p.check(low <= n && n <= high, name, fmt.Sprintf("must be from %d to %d", low, high))
	return n
}

func (p *parser) url(name string) *url.URL {
	u, err := url.Parse(strings.TrimSpace(p.String(name)))
	if p.check(err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "",
		name, "must be a URL such as https://HOST/PATH, without variables in the host") {
		p.check(u.User == nil, name, "must not contain credentials; use auth.type")
		p.check(u.Fragment == "" && !strings.Contains(u.RawQuery, " "),
			name, "write # as %23 and a space as %20")
	}
	return u
}

func (p *parser) headers() http.Header {
	header, separator := http.Header{}, p.String("header.separator")
	if !p.check(separator != "", "header.separator", "must not be empty") {
		return header
	}
	for i, field := range strings.Split(p.String("headers"), separator) {
		name, value, found := strings.Cut(field, ":")
		name, value = http.CanonicalHeaderKey(strings.TrimSpace(name)), strings.TrimSpace(value)
		if name == "" && !found {
			continue
		}
		p.check(found && headerName.MatchString(name) && isHeaderValue(value),
			"headers", fmt.Sprintf("header %d must be NAME:VALUE on one line", i+1))
		p.check(!slices.Contains([]string{"Host", "Content-Length", "Transfer-Encoding"}, name),
			"headers", name+" is set by the connector; remove it")
		header.Add(name, value)
	}
	return header
}

func isHeaderValue(value string) bool { return !strings.ContainsFunc(value, unicode.IsControl) }

func (p *parser) statuses(name string) map[int]bool {
	statuses := map[int]bool{}
	for _, element := range p.List(name) {
		first, last, isRange := strings.Cut(element, "-")
		if !isRange {
			last = first
		}
		low, _ := strconv.Atoi(strings.TrimSpace(first)) // 0 on error, which is rejected below
		high, _ := strconv.Atoi(cmp.Or(strings.TrimSpace(last), "599"))
		if !p.check(400 <= low && low <= high && high <= 599,
			name, "must list statuses from 400 to 599, such as 404,420-429,500-") {
			break
		}
		for status := low; status <= high; status++ {
			statuses[status] = true
		}
	}
	return statuses
}

func (p *parser) bodyFormat(o *options) {
	o.json = p.String("request.body.format") == "json"
	o.prefix, o.suffix = p.String("batch.prefix"), p.String("batch.suffix")
	o.separator = p.String("batch.separator")
	contentType := "text/plain; charset=utf-8"
	if o.json {
		contentType = "application/json"
	}
	switch {
	case !o.json || p.Has("batch.prefix") || p.Has("batch.suffix") || o.separator != ",":
	case p.Bool("batch.json.as.array"):
		o.prefix, o.suffix = "[", "]"
	case o.batchRecords > 1:
		o.separator, o.suffix, contentType = "\n", "\n", "application/x-ndjson"
	}
	o.header.Set("Content-Type", cmp.Or(o.header.Get("Content-Type"), contentType))
	o.header.Set("User-Agent", cmp.Or(o.header.Get("User-Agent"), "odradek-connect"))
}

func (p *parser) authentication(o *options) {
	scheme := p.String("auth.type")
	for _, s := range []struct{ name, scheme string }{
		{"connection.user", "BASIC"}, {"connection.password", "BASIC"}, {"bearer.token", "BEARER"},
		{"oauth2.token.url", "OAUTH2"}, {"oauth2.client.id", "OAUTH2"},
		{"oauth2.client.secret", "OAUTH2"},
	} {
		if s.scheme == scheme {
			p.check(p.Has(s.name), s.name, "is required with auth.type="+scheme)
		} else {
			p.check(p.String(s.name) == "", s.name, "requires auth.type="+s.scheme)
		}
	}
	p.check(scheme == "NONE" || o.header.Get("Authorization") == "",
		"headers", "Authorization conflicts with auth.type; remove one")
	switch scheme {
	case "BASIC":
		o.header.Set("Authorization",
			basicAuth(p.String("connection.user"), p.String("connection.password")))
	case "BEARER":
		token := strings.TrimSpace(p.String("bearer.token"))
		p.check(isHeaderValue(token), "bearer.token", "must be on one line")
		o.header.Set("Authorization", "Bearer "+token)
	case "OAUTH2":
		o.tokenURL = p.url("oauth2.token.url")
	}
}
