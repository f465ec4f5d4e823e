package web

import (
	"errors"
	"net/url"
	"regexp"
	"strings"
)

// basePattern matches the sub-paths that need no escaping in a URL, a page or a cookie.
var basePattern = regexp.MustCompile(`^(/[\w~-][\w.~-]*)*$`)

var hostPattern = regexp.MustCompile(`^([\w.-]+|\[[0-9a-f:]+\])(:[1-9]\d{0,4})?$`)

const baseBytesMax = 200

// PublicURL is the console's address in a browser. The zero value is the root of any host.
type PublicURL struct {
	// Origin is empty, or a scheme and host as a browser writes them in its Origin header.
	Origin string
	// Base is empty, or a sub-path such as "/kafka".
	Base string
}

// ParsePublicURL parses an HTTP or HTTPS URL, or only its path.
func ParsePublicURL(text string) (p PublicURL, err error) {
	u, err := url.Parse(text)
	if err != nil || strings.ContainsAny(text, "?#@") {
		return p, errPublicURL
	}
	if text != "" && !strings.HasPrefix(text, "/") {
		port := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
		host := strings.ToLower(u.Host)
		if port == "" || !hostPattern.MatchString(host) {
			return p, errPublicURL
		}
		p.Origin, text = u.Scheme+"://"+strings.TrimSuffix(host, port), u.EscapedPath()
	}
	if p.Base = strings.TrimRight(text, "/"); !isBase(p.Base) {
		return PublicURL{}, errors.New("expected a path of up to 200 letters, digits and - _ . ~ / " +
			"in which no segment is empty or starts with a dot")
	}
	return p, nil
}

var errPublicURL = errors.New("expected a URL such as https://ops.example.com/kafka, " +
	"or a path such as /kafka")

func isBase(path string) bool { return len(path) <= baseBytesMax && basePattern.MatchString(path) }

// Host returns the host and port of Origin.
func (p PublicURL) Host() string {
	_, host, _ := strings.Cut(p.Origin, "://")
	return host
}

// Local returns a path without the sub-path, and reports whether it was below the sub-path.
func (p PublicURL) Local(path string) (string, bool) {
	rest, found := strings.CutPrefix(path, p.Base)
	if !found || rest != "" && rest[0] != '/' && rest[0] != '?' {
		return path, false
	}
	return "/" + strings.TrimPrefix(rest, "/"), true
}

// urlAttributes are the attributes that Rebase changes.
var urlAttributes = []string{"href", "src", "action", "data-next", "data-tail", "data-url"}

// Rebase adds the sub-path to the URLs in the output of html/template. That package escapes every
// quotation mark in data, so only a template's own markup can match.
func (p PublicURL) Rebase(page string) string {
	if p.Base == "" {
		return page
	}
	var pairs []string
	for _, name := range urlAttributes { // "action" also matches formaction
		start := name + `="`
		// In the first pair, the quotation mark closes a value that happens to end with the name.
		pairs = append(pairs, start+"/>", start+"/>", start+"/", start+p.Base+"/")
	}
	return strings.NewReplacer(pairs...).Replace(page)
}
