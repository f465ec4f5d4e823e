package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"

	"odradek/core/metadata/config"
)

// Limits on fetching a key set, which has a few keys of a few kilobytes each.
const (
	keySetBytesMax     = 1 << 20
	keySetFetchTimeout = 10 * time.Second
	keySetRedirectsMax = 5
)

func fetchKeySet(ctx context.Context, address string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	if u := request.URL; u.Scheme == "file" || u.Scheme == "" {
		return readKeySetFile(cmp.Or(u.Opaque, u.Host+u.Path))
	}
	if err := checkKeySetURL(request.URL); err != nil {
		return nil, err
	}
	// Use a private transport: a connection pooled by http.DefaultTransport would outlive the node.
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	defer transport.CloseIdleConnections() // also cancels an abandoned dial
	client := http.Client{Transport: transport, Timeout: keySetFetchTimeout,
		CheckRedirect: func(next *http.Request, previous []*http.Request) error {
			if len(previous) > keySetRedirectsMax {
				return errors.New("too many redirects")
			}
			return checkKeySetURL(next.URL)
		}}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server returned %s", response.Status)
	}
	return readKeySet(response.Body)
}

func readKeySetFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	raw, err := readKeySet(file)
	if err != nil {
		return nil, err
	}
	text, err := config.DecodeText(raw)
	return []byte(text), err
}

func readKeySet(r io.Reader) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(r, keySetBytesMax+1))
	if len(raw) > keySetBytesMax {
		return nil, fmt.Errorf("the key set exceeds %d bytes", keySetBytesMax)
	}
	return raw, err
}

// isProvider reports whether address is a permitted http or https URL, rather than a file or an
// invalid URL.
func isProvider(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Host != "" && checkKeySetURL(u) == nil
}

// checkKeySetURL rejects a URL whose response an attacker on the network could replace.
func checkKeySetURL(u *url.URL) error {
	local := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
	if u.Scheme == "https" || u.Scheme == "http" && local {
		return nil
	}
	return errors.New("use https://... or file:PATH; http is allowed only for loopback addresses")
}
