package httpsink

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	maxTokenLifetime = time.Hour
	maxExcerptRunes  = 300
	// minTokenBytes is the shortest part of a URL that is treated as a secret.
	minTokenBytes = 8
)

func basicAuth(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// fetchToken sets the Authorization header with OAuth 2.0's client credentials grant.
func (c *client) fetchToken(ctx context.Context) *failure {
	setting := c.task.Config.String
	id, secret := setting("oauth2.client.id"), setting("oauth2.client.secret")
	form := url.Values{setting("oauth2.request.grant.type.property"): {setting("oauth2.grant.type")}}
	header := http.Header{
		"Content-Type": {"application/x-www-form-urlencoded"}, "Accept": {"application/json"}}
	maps.Copy(header, c.tokenHeader)
	if scope := setting("oauth2.client.scope"); scope != "" {
		form.Set("scope", scope)
	}
	if setting("oauth2.client.auth.mode") == "header" {
		header.Set("Authorization", basicAuth(url.QueryEscape(id), url.QueryEscape(secret)))
	} else {
		form.Set(setting("oauth2.request.client.id.property"), id)
		form.Set(setting("oauth2.request.client.secret.property"), secret)
	}
	to := target{method: http.MethodPost, url: c.tokenURL.String()}
	res, f := c.do(ctx, request{target: to, body: []byte(form.Encode())}, header)
	if f != nil {
		return f
	}
	var fields map[string]any
	_ = json.Unmarshal(res.body, &fields) // a malformed response has no token
	token, _ := fields[strings.TrimSpace(setting("oauth2.token.property"))].(string)
	if res.status/100 != 2 || token == "" || !isHeaderValue(token) {
		f = c.statusFailure(c.tokenURL.Host, res)
		f.message += " without an access token; check the oauth2 settings"
		return f
	}
	lifetime, err := time.ParseDuration(fmt.Sprint(fields["expires_in"]) + "s")
	if err != nil || lifetime > maxTokenLifetime {
		lifetime = maxTokenLifetime
	}
	c.tokenExpiry = time.Now().Add(lifetime - lifetime/10)
	c.header.Set("Authorization", "Bearer "+token)
	return nil
}

// excerpt returns the start of a response for an error message.
func excerpt(body []byte) string {
	text := strings.TrimSpace(string(body))
	if text == "" {
		return ""
	}
	return fmt.Sprintf(": %.*q", maxExcerptRunes, text)
}

// redact removes the secrets that a response may echo.
func (c *client) redact(body []byte) []byte {
	secrets := strings.FieldsFunc(c.template+"/"+c.endpoint.Path, func(r rune) bool {
		return strings.ContainsRune("/?&=", r)
	})
	secrets = slices.DeleteFunc(secrets, func(s string) bool { return len(s) < minTokenBytes })
	for _, values := range c.endpoint.Query() {
		secrets = append(secrets, values...)
	}
	for name, values := range c.header {
		if name != "Content-Type" {
			secrets = append(secrets, strings.Fields(strings.Join(values, " "))...)
		}
	}
	secrets = append(secrets, c.task.Config.String("connection.password"))
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	var pairs []string
	for _, secret := range slices.DeleteFunc(secrets, func(s string) bool { return s == "" }) {
		quoted, _ := json.Marshal(secret) // encoding a string cannot fail
		for _, form := range []string{secret, url.QueryEscape(secret),
			string(quoted[1 : len(quoted)-1]), strings.ReplaceAll(secret, "/", `\/`)} {
			pairs = append(pairs, form, "[hidden]")
		}
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(body)))
}
