package httpsink

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/httptransport"
)

const (
	maxBatchRecords = 1_000_000
	maxBatchBytes   = 64 << 20
)

var headerName = regexp.MustCompile("^[-!#$%&'*+.^_`|~0-9A-Za-z]+$")

// options are the parsed settings.
type options struct {
	template            string
	urlPerTopic         bool
	endpoint, tokenURL  *url.URL
	method, keyHeader   string
	header, tokenHeader http.Header
	transport           httptransport.Options

	retry, reject                   map[int]bool
	maxRetries                      int
	timeout, backoff, maxRetryAfter time.Duration

	url, batchKey             template
	replacements              []replacement
	onNull                    string
	jsonFormat                data.JSONFormat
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
		batchRecords: p.between("batch.max.size", 1, maxBatchRecords),
		batchBytes:   p.between("batch.max.bytes", 1, maxBatchBytes),
		batchKey:     newTemplate(p.String("batch.key.pattern"), recordVariable),
		replacements: p.replacements(),
		onNull:       p.orAiven("behavior.on.null.values", "fail"),
		transport: httptransport.Options{TLS: p.Prefixed(tlsPrefix), Proxy: p.proxy(),
			ConnectTimeout: p.duration("http.connect.timeout.ms", 0)},
	}
	o.url = newTemplate(o.template, anyVariable)
	o.urlPerTopic = strings.Contains(o.template, "${topic}")
	p.retries(o)
	p.check(o.keyHeader == "" || headerName.MatchString(o.keyHeader),
		"idempotency.key.header", "must be a header name")
	p.check(strings.Count(o.template, "${") == len(o.url.variables),
		"http.api.url", "the only variables are ${topic}, ${key} and ${FIELD}")
	// Without the key, a tombstone would delete the whole collection.
	p.check(o.onNull != "delete" || strings.Contains(o.template, "${key}"),
		"behavior.on.null.values", "delete requires ${key} in http.api.url")
	p.bodyFormat(o)
	p.authentication(o)
	return o, errors.Join(p.problems...)
}

func (p *parser) retries(o *options) {
	o.retry, o.reject = p.statuses("retry.on.status.codes"), p.statuses("reject.on.status.codes")
	for status := range o.reject {
		// 403 and 5xx can concern one record, but are too ambiguous for a range to select them.
		named := slices.Contains(p.List("reject.on.status.codes"), strconv.Itoa(status))
		if isOutage(status) || !named && (status == http.StatusForbidden || status >= 500) {
			delete(o.reject, status)
		} else if !p.Has("retry.on.status.codes") {
			delete(o.retry, status)
		}
	}
	o.maxRetries = p.between("max.retries", 0, math.MaxInt32)
	o.backoff, o.timeout = p.duration("retry.backoff.ms", 0), p.duration("http.request.timeout.ms", 1)
	if p.Has("http.timeout") {
		o.timeout = time.Duration(p.between("http.timeout", 1, math.MaxInt32)) * time.Second
	}
	o.maxRetryAfter = p.Duration("retry.after.max.ms")
	p.check(o.maxRetryAfter >= 0, "retry.after.max.ms", "must not be negative")
}

func (p *parser) proxy() *url.URL {
	u, err := httptransport.ParseProxy(
		p.String("http.proxy.host"), p.String("http.proxy.user"), p.String("http.proxy.password"))
	p.check(err == nil, "http.proxy.host", fmt.Sprint(err))
	if port := p.between("http.proxy.port", -1, math.MaxUint16); u != nil && port > 0 {
		u.Host = net.JoinHostPort(u.Hostname(), strconv.Itoa(port))
	}
	return u
}

// orAiven returns a setting whose default differs in Aiven's sink.
func (p *parser) orAiven(name, aivenDefault string) string {
	if isAiven(p.Config) && !p.Has(name) {
		return aivenDefault
	}
	return p.String(name)
}

func (p *parser) duration(name string, lowMillis int) time.Duration {
	return time.Duration(p.between(name, lowMillis, math.MaxInt32)) * time.Millisecond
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
	header := http.Header{}
	p.addHeaders(header, "headers", p.split("headers", "header.separator"))
	p.addHeaders(header, "sensitive.headers", p.split("sensitive.headers", "header.separator"))
	p.addHeaders(header, "http.headers.additional", p.List("http.headers.additional"))
	if contentType := p.line("http.headers.content.type"); contentType != "" {
		header.Set("Content-Type", contentType)
	}
	return header
}

// split divides a setting at the value of the setting called separator.
func (p *parser) split(name, separator string) []string {
	if p.String(name) == "" || !p.check(p.String(separator) != "", separator, "must not be empty") {
		return nil
	}
	return strings.Split(p.String(name), p.String(separator))
}

func (p *parser) line(name string) string {
	value := strings.TrimSpace(p.String(name))
	p.check(isHeaderValue(value), name, "must be on one line")
	return value
}

func (p *parser) addHeaders(header http.Header, setting string, fields []string) {
	for i, field := range fields {
		name, value, found := strings.Cut(field, ":")
		name, value = http.CanonicalHeaderKey(strings.TrimSpace(name)), strings.TrimSpace(value)
		if name == "" && !found {
			continue
		}
		p.check(found && headerName.MatchString(name) && isHeaderValue(value),
			setting, fmt.Sprintf("header %d must be NAME:VALUE on one line", i+1))
		p.check(!slices.Contains([]string{"Host", "Content-Length", "Transfer-Encoding"}, name),
			setting, name+" is set by the connector; remove it")
		header.Add(name, value)
	}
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
	o.jsonFormat.NumericDecimals = p.orAiven("json.decimal.format", "BASE64") == "NUMERIC"
	o.prefix, o.suffix = p.String("batch.prefix"), p.orAiven("batch.suffix", "\n")
	o.separator = p.orAiven("batch.separator", "\n")
	contentType := "text/plain; charset=utf-8"
	if o.json {
		contentType = "application/json"
	}
	switch {
	case isAiven(p.Config) && !p.Bool("batching.enabled"):
		o.batchRecords, o.prefix, o.suffix = 1, "", ""
	case isAiven(p.Config) && !p.Has("batch.max.size"):
		o.batchRecords = 500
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
	selector := "auth.type"
	if !p.Has(selector) && p.Has("http.authorization.type") {
		selector = "http.authorization.type"
	}
	scheme := p.String(selector)
	for _, s := range []struct{ name, scheme string }{
		{"connection.user", "BASIC"}, {"connection.password", "BASIC"}, {"bearer.token", "BEARER"},
		{"oauth2.token.url", "OAUTH2"}, {"oauth2.client.id", "OAUTH2"},
		{"oauth2.client.secret", "OAUTH2"}, {"http.headers.authorization", "STATIC"},
	} {
		if s.scheme == scheme {
			p.check(p.Has(s.name), s.name, "is required with "+selector+"="+scheme)
		} else if s.scheme == "STATIC" {
			p.check(p.String(s.name) == "", s.name, "requires http.authorization.type=STATIC")
		} else if !p.Has(selector) {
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
		o.header.Set("Authorization", "Bearer "+p.line("bearer.token"))
	case "STATIC":
		o.header.Set("Authorization", p.line("http.headers.authorization"))
	case "OAUTH2":
		o.tokenURL, o.tokenHeader = p.url("oauth2.token.url"), http.Header{}
		p.addHeaders(o.tokenHeader, "oauth2.client.headers",
			p.split("oauth2.client.headers", "oauth2.client.header.separator"))
	}
}
