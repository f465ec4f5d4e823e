package connect_test

import (
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"syscall"
	"testing"

	"odradek/connect"
)

func newAccess(t *testing.T, dirs []string, hosts ...string) connect.Access {
	t.Helper()
	access, err := connect.NewAccess(dirs, hosts)
	if err != nil {
		t.Fatal(err)
	}
	return access
}

func TestAccessConfinesFiles(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := errors.Join(
		os.Mkdir("logs", 0o700), os.Mkdir("pods", 0o700), os.Mkdir("logs2", 0o700),
		os.WriteFile("pods/a", nil, 0o600), os.WriteFile("logs2/a", nil, 0o600),
		os.Symlink(dir+"/pods/a", "logs/pod"), os.Symlink("../logs2", "logs/out"),
		os.Symlink("../logs2/new", "logs/dangling"), os.Symlink("pods", "alias"),
	); err != nil {
		t.Fatal(err)
	}
	access := newAccess(t, []string{"logs", "alias"})
	for path, want := range map[string]error{
		"pods/a": nil, dir + "/alias/a": nil, "logs/pod": nil, "logs/no/such": fs.ErrNotExist,
		"logs2/a": connect.ErrNotAllowed, "logs2/none": connect.ErrNotAllowed,
		"logs/out/a": connect.ErrNotAllowed, "logs/../logs2/a": connect.ErrNotAllowed,
	} {
		_, statErr := access.Stat(path)
		if _, err := access.ReadFile(path); !errors.Is(err, want) || !errors.Is(statErr, want) {
			t.Errorf("%s: ReadFile: %v, Stat: %v, want %v", path, err, statErr, want)
		}
	}
	if _, err := access.OpenFile("logs/dangling", os.O_CREATE|os.O_WRONLY, 0o600); err == nil {
		t.Error("created a file through a link that leaves the directory")
	}
	if _, err := (connect.Access{}).ReadFile("pods/a"); !errors.Is(err, connect.ErrNotAllowed) {
		t.Errorf("zero Access: %v", err)
	}
}

func TestAccessRejectsPipesAndLargeFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(syscall.Mkfifo("pipe", 0o600), os.WriteFile("big", make([]byte, 5<<20), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range []connect.Access{newAccess(t, []string{"."}), connect.UnrestrictedAccess()} {
		for path, want := range map[string]string{"pipe": "not a regular file", "big": "4 MiB"} {
			if _, err := a.ReadFile(path); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", path, err, want)
			}
		}
	}
}

func TestAccessMatchesHosts(t *testing.T) {
	access := newAccess(t, nil, "API.test", "tls.test:443", "*.corp.test", "[2001:db8::1]:80")
	for text, want := range map[string]bool{
		"http://api.test.:81/": true, "https://tls.test": true, "http://a.b.corp.test": true,
		"http://[2001:DB8:0::1]": true, "http://tls.test": false, "http://xcorp.test": false,
		"http://api.test@other.test": false, "http://api.test.other.test": false,
		"ftp://api.test": false, "http://:80": false, "http://[2001:db8::2%25.corp.test]": false,
	} {
		u, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if err := access.CheckURL(u); (err == nil) != want {
			t.Errorf("%s: %v, want allowed=%t", text, err, want)
		}
	}
	for _, host := range []string{"", "https://api.test", "api.test/x", "a*.test", "a.test:0", ":80"} {
		if _, err := connect.NewAccess(nil, []string{host}); err == nil {
			t.Errorf("accepted the host %q", host)
		}
	}
}

func TestAccessConfinesRedirects(t *testing.T) {
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	allowed := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusFound))
	defer allowed.Close()
	client := http.Client{Transport: newAccess(t, nil, allowed.Listener.Addr().String()).Transport()}
	_, err := client.Get(allowed.URL)
	if !errors.Is(err, connect.ErrNotAllowed) || !strings.Contains(err.Error(), other.URL) {
		t.Errorf("got %v, want the second server to be rejected", err)
	}
}
