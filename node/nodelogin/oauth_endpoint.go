package nodelogin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// tokenEndpoint is the client of a token endpoint (RFC 6749).
type tokenEndpoint struct {
	login config.OAuthLogin
	url   *url.URL
}

// parseURL rejects a URL at which an observer of the network could read the client's secret.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err == nil {
		local := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
		if u.Scheme == "file" || u.Scheme == "https" && u.Host != "" || u.Scheme == "http" && local {
			return u, nil
		}
	}
	return nil, errors.New("invalid sasl.oauthbearer.token.endpoint.url: use https://... or" +
		" file:PATH; http is allowed only for loopback addresses")
}

func newEndpoint(login config.OAuthLogin, at *url.URL) (*tokenEndpoint, error) {
	e := &tokenEndpoint{login, at}
	if _, err := e.transport(); err != nil {
		return nil, err
	}
	if a := login.Assertion; a != nil && a.File == "" {
		if _, err := assertion(a, time.Now()); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// transport returns a transport for one request, with the current contents of the TLS files.
func (e *tokenEndpoint) transport() (*http.Transport, error) {
	t := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true,
		DialContext:         (&net.Dialer{Timeout: e.login.ConnectTimeout}).DialContext,
		TLSHandshakeTimeout: e.login.ConnectTimeout, ResponseHeaderTimeout: e.login.ReadTimeout}
	if e.login.TLS != nil && e.url.Scheme == "https" {
		profile, err := certs.Load(*e.login.TLS)
		if err != nil {
			return nil, fmt.Errorf("the login module's ssl options: %w", err)
		}
		t.TLSClientConfig = profile.Client(e.url.Hostname())
	}
	return t, nil
}

// request makes one request for a token.
func (e *tokenEndpoint) request(ctx context.Context) (string, error) {
	text, err := e.post(ctx)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // the URL's query may be secret
	}
	if err != nil {
		return "", fmt.Errorf("request a token from %s://%s%s: %w", e.url.Scheme, e.url.Host,
			e.url.Path, err)
	}
	return text, nil
}

func (e *tokenEndpoint) post(ctx context.Context) (string, error) {
	form, err := e.form()
	if err != nil {
		return "", err
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url.String(),
		strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	q.Header.Set("Accept", "application/json")
	q.Header.Set("Cache-Control", "no-cache")
	q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if e.login.Assertion == nil {
		id, secret := e.login.ClientID, e.login.ClientSecret
		if e.login.URLEncode {
			id, secret = url.QueryEscape(id), url.QueryEscape(secret)
		}
		q.SetBasicAuth(id, secret)
	}
	transport, err := e.transport()
	if err != nil {
		return "", err
	}
	defer transport.CloseIdleConnections() // also cancels an abandoned dial
	client := http.Client{Transport: transport, Timeout: e.login.ConnectTimeout + e.login.ReadTimeout,
		// A redirect would send the credentials elsewhere.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(q)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	return tokenIn(response)
}

func (e *tokenEndpoint) form() (url.Values, error) {
	form := url.Values{"grant_type": {"client_credentials"}}
	if e.login.Scope != "" {
		form.Set("scope", e.login.Scope)
	}
	a := e.login.Assertion
	if a == nil {
		return form, nil
	}
	signed, err := assertion(a, time.Now())
	if a.Grant {
		form.Set("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer")
		form.Set("assertion", signed)
		return form, err
	}
	form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	form.Set("client_assertion", signed)
	if e.login.ClientID != "" {
		form.Set("client_id", e.login.ClientID)
	}
	return form, err
}

// tokenIn returns the token in a response. Of an error response it reports only the code, because
// the description may quote the request.
func tokenIn(response *http.Response) (string, error) {
	raw, err := readBounded(response.Body)
	if err != nil {
		return "", err
	}
	var body struct {
		Access string `json:"access_token"`
		ID     string `json:"id_token"`
		Error  string `json:"error"`
	}
	_ = json.Unmarshal(raw, &body) // a malformed body has no token
	if code := response.StatusCode; code != http.StatusOK && code != http.StatusCreated {
		err := fmt.Errorf("the server returned %d %s", code, http.StatusText(code))
		if body.Error != "" {
			err = fmt.Errorf("%w: %.64q", err, body.Error)
		}
		return "", err
	}
	if text := strings.TrimSpace(cmp.Or(body.Access, body.ID)); text != "" {
		return text, nil
	}
	return "", errors.New("the response has no access_token")
}
