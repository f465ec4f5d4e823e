package access

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"math"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/client/clientconfig"
	"odradek/client/saslcheck"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/netio/httpguard"
)

const (
	signInPath  = "/sign-in"
	signOutPath = "/sign-out"
	bearer      = saslcheck.Bearer
	// formBytesMax fits the largest bearer token that a broker accepts, 64 KiB.
	formBytesMax = 96 << 10
	// returnBytesMax keeps a redirect within the 4 KiB that nginx allows for a response's headers.
	returnBytesMax = 3000
)

// parentSegment matches a path with "..", which could lead out of the console's sub-path.
var parentSegment = regexp.MustCompile(`(?i)/(\.|%2e){2}(/|$)`)

// requireSignIn responds to a request without a session. It redirects a page load to the sign-in
// form, and returns 401 to a script.
func requireSignIn(w http.ResponseWriter, r *http.Request) {
	web.AuditRejection(r, http.StatusUnauthorized, "Not signed in.")
	if !strings.Contains(r.Header.Get("Accept"), "text/html") ||
		r.Header.Get("Sec-Fetch-Dest") == "empty" {
		http.Error(w, "You are not signed in. Reload the page to sign in.", http.StatusUnauthorized)
		return
	}
	next := r.URL.RequestURI()
	// After sign-in, return to the referring page, because a POST URL may not support GET.
	if r.Method != http.MethodGet {
		next = "/"
		if referer, err := url.Parse(r.Referer()); err == nil {
			if local, ok := web.VisitOf(r).Local(referer.RequestURI()); ok {
				next = returnURL(local)
			}
		}
	}
	if len(url.QueryEscape(next)) > returnBytesMax {
		next, _, _ = strings.Cut(next, "?")
	}
	target := signInPath
	if next != "/" {
		target += "?next=" + url.QueryEscape(next)
	}
	http.Redirect(w, r, target, http.StatusSeeOther)
}

// returnURL returns next if it is a page of this console, and otherwise the start page.
func returnURL(next string) string {
	u, err := url.Parse(next)
	// Browsers treat a backslash in a path as a slash.
	location, _, _ := strings.Cut(next, "?")
	if err != nil || !strings.HasPrefix(next, "/") || strings.HasPrefix(next, "//") ||
		strings.ContainsAny(location, `\#`) || parentSegment.MatchString(location) ||
		slices.Contains([]string{signInPath, signOutPath}, path.Clean(u.Path)) {
		return "/"
	}
	return next
}

func (g *Gate) showSignIn(r *web.Request) error {
	form := g.newForm(r.Form.Get("next"))
	token := sessionToken(r.Request)
	if s := g.sessions.acquire(token, g.options.Now()); s != nil {
		g.sessions.release(s, g.options.Now())
		http.Redirect(r.Writer, r.Request, form.Next, http.StatusSeeOther)
		return nil
	}
	form.Ended = token != ""
	return form.render(r, nil)
}

// signIn verifies the posted credentials and starts a session.
func (g *Gate) signIn(r *web.Request) error {
	form := g.newForm(r.PostForm.Get("next"))
	s, problem := form.read(r.PostForm)
	if s == nil {
		return form.render(r, web.Errorf(http.StatusBadRequest, "%s", problem))
	}
	client := httpguard.ClientKey(web.ClientIP(web.VisitOf(r.Request).Client))
	r.Audit().Object = s.user
	account := client + " " + s.user
	if wait := g.charge(client, account); wait > 0 {
		seconds := int(math.Ceil(wait.Seconds()))
		r.Writer.Header().Set("Retry-After", strconv.Itoa(seconds))
		return form.render(r, web.Errorf(http.StatusTooManyRequests,
			"Too many failed attempts. Try again in %d s.", seconds))
	}
	err := g.open(r.Context(), s)
	// Refund the attempt unless the broker rejected it or the client disconnected. A disconnect counts
	// as a failure because brokers delay rejections: a client could infer from the delay that its
	// guess was wrong, and hang up early.
	if !saslcheck.IsRejection(err) && r.Context().Err() == nil {
		g.byClient.Refund(client)
		g.byAccount.Refund(account)
	}
	if err != nil {
		g.options.Logger.Warn("console sign-in failed", "user", s.user, "client", client, "error", err)
		status, message := form.explain(err)
		return form.render(r, web.Errorf(status, "%s", message))
	}
	g.options.Logger.Info("console sign-in", "user", s.user, "client", client)
	g.replaceSession(r, g.sessions.add(s, g.options.Now()), form.Next)
	r.Audit().User = s.user
	return nil
}

// charge counts an attempt against both throttles, or returns the time to wait.
func (g *Gate) charge(client, account string) time.Duration {
	now := g.options.Now()
	if wait := g.byClient.Take(client, now); wait > 0 {
		return wait
	}
	wait := g.byAccount.Take(account, now)
	if wait > 0 {
		g.byClient.Refund(client)
	}
	return wait
}

// open verifies the credentials of a new session and creates its client.
func (g *Gate) open(ctx context.Context, s *session) (err error) {
	select {
	case g.signInSlots <- struct{}{}:
		defer func() { <-g.signInSlots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := g.options.Cluster.verifier().Verify(ctx, s.credentials); err != nil {
		return err
	}
	if s.web, err = g.options.Cluster.newSession(s.user, s.credentials); err == nil {
		s.web.Authorization = s.authorization
	}
	return err
}

func (g *Gate) signOut(r *web.Request) error {
	g.replaceSession(r, "", signInPath)
	return nil
}

// replaceSession ends the browser's session, if any, stores token in its place and redirects.
func (g *Gate) replaceSession(r *web.Request, token, target string) {
	if s := g.sessions.acquire(sessionToken(r.Request), g.options.Now()); s != nil {
		r.Audit().User = s.user
		g.sessions.remove(s)
	}
	r.Audit().Done("")
	http.SetCookie(r.Writer, sessionCookie(r.Request, token))
	http.Redirect(r.Writer, r.Request, target, http.StatusSeeOther)
}

// signInForm is the state of the sign-in page. It never holds a secret.
type signInForm struct {
	Cluster, Next, User, Mechanism string
	// Mechanisms are the password mechanisms that the listener enables.
	Mechanisms []string
	// Bearer reports that the listener accepts tokens. Ended reports that the browser sent the cookie
	// of a session that has ended.
	Bearer, Ended bool
}

func (g *Gate) newForm(next string) *signInForm {
	_, enabled := g.state()
	form := &signInForm{Next: returnURL(next), Bearer: slices.Contains(enabled, bearer),
		Cluster: strings.Join(g.options.Cluster.Seeds, ", ")}
	for _, mechanism := range saslcheck.PasswordMechanisms {
		if slices.Contains(enabled, mechanism) {
			form.Mechanisms = append(form.Mechanisms, mechanism)
			form.Mechanism = form.Mechanisms[0]
		}
	}
	return form
}

// read returns an unverified session for the posted values, or nil and a message for the user.
func (f *signInForm) read(values url.Values) (s *session, problem string) {
	f.User = strings.TrimSpace(values.Get("user"))
	f.Mechanism = cmp.Or(values.Get("mechanism"), f.Mechanism)
	given := clientconfig.Credentials{Mechanism: f.Mechanism, User: f.User,
		Password: values.Get("password")}
	problem = "Enter your user name and password."
	if f.Bearer && f.Mechanism == bearer {
		given.Password = strings.TrimSpace(values.Get("token"))
		given.User, problem = saslcheck.TokenSubject(given.Password), "Enter your access token."
	} else if !slices.Contains(f.Mechanisms, f.Mechanism) {
		return nil, "The cluster does not enable this mechanism."
	}
	credentials, ok := saslcheck.Mechanism(given)
	if !ok {
		return nil, problem
	}
	s = &session{user: given.User, credentials: credentials, authorization: "Bearer " + given.Password}
	if f.Mechanism != bearer {
		s.authorization = "Basic " +
			base64.StdEncoding.EncodeToString([]byte(given.User+":"+given.Password))
	}
	return s, ""
}

// explain describes an error of Gate.open without revealing whether the user exists.
func (f *signInForm) explain(err error) (status int, message string) {
	switch {
	case !saslcheck.IsRejection(err):
		return http.StatusServiceUnavailable, "No broker responded, so your credentials could not " +
			"be checked. Try again when the cluster is reachable."
	case errors.Is(err, saslcheck.ErrNotVerifiable):
		return http.StatusServiceUnavailable, "The cluster no longer accepts " + f.Mechanism +
			". If SASL was turned off, restart the console."
	case f.Mechanism == bearer:
		return http.StatusUnauthorized, "The token is invalid or has expired."
	case len(f.Mechanisms) > 1:
		return http.StatusUnauthorized, "The user name, password or mechanism is incorrect."
	}
	return http.StatusUnauthorized, "The user name or password is incorrect."
}
