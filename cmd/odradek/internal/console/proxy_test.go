package console

import (
	"bytes"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/access"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/env"
	"odradek/dev/testkit/suite"
	"odradek/node/logging"
	"odradek/node/nodetest"
	"odradek/schema"
	"odradek/schema/registry/registrytest"
)

// wholeConsole sends requests through all layers of a Server, with the same headers each time.
type wholeConsole struct {
	t      *testing.T
	server *Server
	host   string
	header http.Header
	log    bytes.Buffer
}

func startConsole(t *testing.T, config Config, seeds ...string) *wholeConsole {
	config.Address = "127.0.0.1:0"
	server, err := Listen(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	c := &wholeConsole{t: t, server: server, host: "localhost",
		header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}}
	stopped := func() time.Time { return time.Unix(1, 0) } // the rate limit never refills
	log := logging.New(&c.log, logging.Options{Now: stopped})
	log.SetLevel(env.LevelError)
	cluster := &access.Cluster{Seeds: seeds, Timeout: time.Minute}
	if err := server.Start(t.Context(), cluster, slog.New(log)); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *wholeConsole) send(method, target, form string) response {
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, target, strings.NewReader(form))
	r.Host, r.Header = c.host, c.header.Clone()
	c.server.http.Handler.ServeHTTP(w, r)
	return response{w, c.t}
}

func (c *wholeConsole) patterns() []string {
	_, patterns := c.server.pages(&access.Cluster{Secured: true}, nil)
	return patterns
}

var (
	rootAttribute = regexp.MustCompile(`([\w-]+)=["']?(/[^"' >]*)`)
	rootInAsset   = regexp.MustCompile("([\"'`]|url\\()/[a-z$]{2}")
	scriptImport  = regexp.MustCompile(`"(\.\.?/[\w/]+\.js)"`)
)

// links returns the URLs in a response, and checks that they are below base.
func (r response) links(page *url.URL, base string) (all []string) {
	body := r.Body.String()
	if strings.Contains(page.Path, "/assets/") {
		if literal := rootInAsset.FindString(body); literal != "" {
			r.t.Errorf("%s has a URL that ignores the sub-path: %s", page, literal)
		}
		for _, m := range scriptImport.FindAllStringSubmatch(body, -1) {
			all = append(all, page.JoinPath("..", m[1]).Path)
		}
		return all
	}
	if target := r.Header().Get("Location"); target != "" {
		body = `<a href="` + target + `">`
	} else if r.Header().Get("Content-Disposition") != "" {
		return nil
	}
	markup := strings.Join(tags.FindAllString(body, -1), "")
	for _, m := range rootAttribute.FindAllStringSubmatch(markup, -1) {
		if strings.HasPrefix(m[2], base+"/") {
			all = append(all, html.UnescapeString(m[2]))
		} else if !slices.Contains([]string{"id", "title", "data-suffix"}, m[1]) {
			r.t.Errorf("%s has a URL outside the sub-path: %s", page, m[0])
		}
	}
	return all
}

// crawl follows links until it has seen every page, and returns the patterns of those that failed
// or that it did not reach. It requests a few URLs of each pattern.
func (c *wholeConsole) crawl(base string, pending ...string) (missed []string) {
	mux, seen, served := http.NewServeMux(), map[string]bool{}, map[string]int{}
	for _, pattern := range c.patterns() {
		mux.Handle(pattern, http.NotFoundHandler())
	}
	for ; len(pending) > 0; pending = pending[1:] {
		target, _, _ := strings.Cut(pending[0], "#")
		_, pattern := mux.Handler(httptest.NewRequest("GET", strings.TrimPrefix(target, base), nil))
		if seen[target] || pattern != "/" && served[pattern] >= 4 {
			continue
		}
		seen[target] = true
		r := c.send("GET", target, "")
		if r.Code == http.StatusOK {
			served[pattern]++
		} else if strings.Contains(target, "/assets/") {
			c.t.Errorf("%s: status %d", target, r.Code)
		}
		pending = append(pending, r.links(httptest.NewRequest("GET", target, nil).URL, base)...)
	}
	return slices.DeleteFunc(c.patterns(), func(p string) bool {
		return served[p] > 0 || !strings.HasPrefix(p, "GET ")
	})
}

// startPopulated starts a console whose cluster has one object of each kind.
func startPopulated(t *testing.T, config Config) *wholeConsole {
	f := newGroupsFixture(t, nodetest.Setting("super.users", "User:ANONYMOUS"), nodetest.Setting(
		"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	f.commit("billing", 0, 4)
	f.createQueue("jobs", "orders")
	_, _, err := f.newClient(kgo.TransactionalID("payments")).ProducerID(t.Context())
	suite.NoError(f.t, err)
	f.post("/new/user", "name", "ann", "password", "p", "repeat", "p").expect(303)
	f.post("/new/quota", "user", "ann", "producer_byte_rate", "1MiB/s").expect(303)
	f.post("/new/acl", "principal", "ann", "topic", "orders", "confirm", "yes").expect(303)
	for _, topic := range []string{"g-configs", "g-status", "g-offsets-a"} {
		f.post("/new/topic", "name", topic, "partitions", "1").expect(303)
	}
	run := &kgo.Record{Topic: "g-configs", Key: []byte("v1/connector/a"),
		Value: []byte(`{"name":"a","config":{"run":"1"}}`)}
	suite.NoError(t, f.newClient().ProduceSync(t.Context(), run).FirstErr())
	config.Connect, _ = clearTextWorker(t)
	schemas := startRegistry(t, registrytest.Handler())
	schemas.add("orders-value", schema.Avro, `"long"`)
	config.Registry = schemas.config
	return startConsole(t, config, f.cluster.Addrs()...)
}

func TestEveryPageStaysUnderTheSubPath(t *testing.T) {
	suite.LongOnly(t)
	const base, text = "/ops/kafka", `<a href="/topics">`
	c := startPopulated(t, Config{PublicURL: web.PublicURL{Base: base},
		Simulator: SimulatorOptions{Executable: childScript,
			Workloads: []SimulatorWorkload{{Name: "pass"}}}})
	record := c.send("POST", base+"/topics/orders/produce", "value="+text).expect(303).
		Header().Get("Location")
	c.send("GET", record, "").expect(200, text)
	c.header.Set("X-Live", "1")
	missed := c.crawl(base, base+"/", base+"/topics/", base+"/a/../groups", record,
		base+"/simulator/run?seed=1", base+"/simulator/wait?seed=1", base+"/schema-ids/1")
	if len(missed) > 0 {
		t.Errorf("the crawl did not load %q; add their objects to startPopulated", missed)
	}
}

func TestOriginBehindAProxy(t *testing.T) {
	t.Parallel()
	const public = "http://ops.example:8081"
	c := startConsole(t, Config{PublicURL: web.PublicURL{Origin: public}, FlagPrefix: "console-"},
		nodetest.Start(t).Addrs()...)
	for _, one := range []struct {
		host, origin, site string
		status             int
		text               string
	}{
		{"ops.example", public, "", 400, "topic name"},
		{"127.0.0.1:8080", public, "", 400, "topic name"},
		{"10.0.0.1:8080", "http://10.0.0.1:8080", "", 400, "topic name"},
		{"ops.example", public, "cross-site", 403, "another site"},
		{"ops.example", "http://ops.example", "", 403, "another site"},
		{"ops.example", "http://ops.example:9", "", 403, "--console-public-url http://ops.example:9"},
		{"ops.example", "null", "", 403, "Referrer-Policy"},
		{"127.0.0.1:8080", "http://other.example", "", 403, "another site"},
		{"other.example", public, "", 421, "--console-allow-host"},
	} {
		c.host, c.header["Origin"], c.header["Sec-Fetch-Site"] =
			one.host, []string{one.origin}, []string{one.site}
		c.send("POST", "/new/topic", "").expect(one.status, one.text)
	}
}

func TestSignInBehindAProxy(t *testing.T) {
	t.Parallel()
	c := startConsole(t, Config{PublicURL: web.PublicURL{Base: "/k"},
		TrustedProxies: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}},
		startWithPassword(t, "s3cret"))
	c.header.Set("Accept", "text/html")
	c.header.Set("Referer", "http://localhost/k/topics")
	for _, r := range []response{c.send("POST", "/k/new/topic", ""),
		c.send("GET", "/k/topics?q="+strings.Repeat("x", 4096), "")} {
		if got := r.Header().Get("Location"); got != "/k/sign-in?next=%2Ftopics" {
			t.Errorf("redirected to %s", got)
		}
	}
	c.header.Set("X-Forwarded-For", "198.51.100.1")
	for range 5 {
		c.logs("/k/sign-in", "user=alice&password=s3cret2", `user="" client=198.51.100.1`,
			"object=alice outcome=refused", "incorrect")
	}
	c.header.Set("X-Forwarded-For", "198.51.100.2") // the limit is not shared
	cookie := c.logs("/k/sign-in", "user=alice&password=s3cret", "user=alice", "outcome=applied",
		"proxy=192.0.2.1").Result().Cookies()[0]
	c.header.Set("Cookie", cookie.Name+"="+cookie.Value)
	c.logs("/k/new/topic", "name=a", "user=alice client=198.51.100.2")
	c.logs("/k/sign-out", "", "user=alice", `action="sign out" outcome=applied`)
}
