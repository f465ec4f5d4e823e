package web

import (
	"fmt"
	"html/template"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

func TestParsePublicURL(t *testing.T) {
	for text, want := range map[string]PublicURL{
		"": {}, "/": {}, "/a/b/": {"", "/a/b"},
		"HTTPS://Ops.example:443/Kafka/": {"https://ops.example", "/Kafka"},
		"http://[::1]:8080":              {"http://[::1]:8080", ""},
	} {
		if got, err := ParsePublicURL(text); got != want || err != nil {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"kafka", "ops.example:80/a", "//ops.example", "ftp://a", "http://",
		"http://u:p@a", "/a?b", "/a/../b", "/a b", `/a"`, "http://*.example", "http://a,http://b"} {
		if got, err := ParsePublicURL(text); err == nil {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func FuzzParsePublicURL(f *testing.F) {
	f.Add("https://ops.example:8443/kafka/")
	f.Fuzz(func(t *testing.T, text string) {
		p, _ := ParsePublicURL(text)
		again, err := ParsePublicURL(p.Origin + p.Base)
		if again != p || err != nil || template.HTMLEscapeString(p.Base) != p.Base {
			t.Errorf("%v became %v, %v", p, again, err)
		}
	})
}

func FuzzRebaseKeepsText(f *testing.F) {
	f.Add(`<a href="/topics">`)
	f.Add(`/x href=`)
	page := template.Must(template.New("").Parse(`<a href="{{.base}}/">{{.text}}</a>` +
		`<input value="{{.text}}" formaction="{{.base}}/x" title="{{.text}}"/>` +
		`<textarea>{{.text}}</textarea>`))
	f.Fuzz(func(t *testing.T, text string) {
		render := func(base string) string {
			var out strings.Builder
			if err := page.Execute(&out, map[string]string{"base": base, "text": text}); err != nil {
				t.Fatal(err)
			}
			return out.String()
		}
		if got := (PublicURL{Base: "/k"}).Rebase(render("")); got != render("/k") {
			t.Error(got)
		}
	})
}

func TestRouting(t *testing.T) {
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, r.URL.RequestURI(), http.StatusFound)
	})
	for _, c := range []struct{ base, removed, path, want string }{
		{"/k", "", "/k", "/k/"},
		{"/k", "", "/k/groups/a%2Fb?q=1", "/k/groups/a%2Fb?q=1"},
		{"/k", "", "/topics", "/k/topics"},
		{"/k", "", "//topics", "/k/topics"},
		{"/k", "/k", "/k/topics", "/k/topics"},
		{"/top", "", "/topics", "/top/topics"},
		{"", "/k/", "/topics", "/k/topics"},
		{"", "//other.example", "/topics", "/topics"},
		{"/topics", "", "/topics/topics", "/topics/topics"},
		{"/topics", "/topics", "/topics/topics", "/topics/topics/topics"},
		{"/topics", "", "/assets/a", "/topics/assets/a"},
		{"/topics", "", "/", ""},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", c.path, nil)
		r.Header.Set("X-Forwarded-Prefix", c.removed)
		site := Site{PublicURL: PublicURL{Base: c.base}, Sections: []string{"topics"}}
		if site.Handler(echo).ServeHTTP(w, r); w.Header().Get("Location") != c.want {
			t.Errorf("%+v: got %v", c, w.Header())
		}
	}
}

func TestClient(t *testing.T) {
	var trusted []netip.Prefix
	for _, text := range []string{"127.0.0.1", " 10.0.0.0/8"} {
		network, err := ParseNetwork(text)
		if trusted = append(trusted, network); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ peer, header, want string }{
		{"192.0.2.1", "192.0.2.2", "192.0.2.1:1"},
		{"127.0.0.1", "", "127.0.0.1:1"},
		{"127.0.0.1", "192.0.2.9, 192.0.2.2, 10.1.1.1", "192.0.2.2"},
		{"127.0.0.1", "192.0.2.9, unknown", "127.0.0.1:1"},
		{"127.0.0.1", "[2001:db8::1%x]:5", "2001:db8::1"},
	} {
		r := &http.Request{RemoteAddr: fmt.Sprint(c.peer, ":1"),
			Header: http.Header{"X-Forwarded-For": {c.header}}}
		if got := (&Site{Trusted: trusted}).client(r); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
