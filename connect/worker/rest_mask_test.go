package worker

import (
	"maps"
	"strings"
	"testing"

	"odradek/connect"
)

func maskingAPI() *restServer {
	return &restServer{Plugins: []connect.Plugin{{Name: "p", Settings: []connect.Setting{
		{Name: "pin", Type: connect.Password}, {Name: "url"}}}}}
}

func TestMask(t *testing.T) {
	for _, c := range []struct{ class, name, value, want string }{
		{"p", "pin", "s", "*"},
		{"p", "pin", "", ""},
		{"p", "pin", "${env:PIN}", "${env:PIN}"},
		{"p", "pin", "s${env:PIN}", "*"},
		{"p", "pin", "${s:s}", "*"},
		{"p", "undeclared.password", "s", "*"},
		{"missing", "pin", "s", "*"},
		{"p", "url", "https://h:8/path", "https://h:8/path"},
		{"p", "url", "https://s@h/", "https://*@h/"},
		{"p", "url", "postgres://u:s@s/s s?s#s@h/db", "postgres://u:*@h/db"},
		{"p", "url", "postgres://u:s?s=s@h/db", "postgres://u:*"},
		{"p", "url", "postgres://${env:U}:${env:P}@h", "postgres://${env:U}:${env:P}@h"},
		{"p", "url", "jdbc:x://h/d?user=u&password=s&k=s", "jdbc:x://h/d?user=u&password=*&k=*"},
		{"p", "url", "${env:BASE}/in?key=s", "${env:BASE}/in?key=*"},
		{"p", "url", `host=h password = 's \' s' port=1`, "host=h password = * port=1"},
	} {
		got := maskingAPI().mask(map[string]string{classSetting: c.class, c.name: c.value})[c.name]
		if want := strings.ReplaceAll(c.want, "*", hidden); got != want {
			t.Errorf("%s=%s: got %s, want %s", c.name, c.value, got, want)
		}
	}
}

func FuzzMask(f *testing.F) {
	f.Add("a@b", "?x=[hidden]&y")
	f.Add("/?=\n", "@ password='")
	f.Fuzz(func(t *testing.T, before, after string) {
		a := maskingAPI()
		stored := map[string]string{classSetting: "p", "pin": before,
			"url": "x://u:-" + before + "SECRET" + after + "@h"}
		masked := a.mask(stored)
		if strings.Contains(masked["url"], "SECRET") {
			t.Errorf("masked as %q", masked["url"])
		}
		if got, unresolved := a.unmask(masked, stored); !maps.Equal(got, stored) || unresolved != nil {
			t.Errorf("round trip of %q: %q, unresolved %q", stored, got, unresolved)
		}
	})
}
