package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// expectWith runs a command in an environment, and matches its output.
func expectWith(t *testing.T, environment map[string]string, line, pattern string) {
	t.Helper()
	var out bytes.Buffer
	log := newWatchedBuffer()
	c := &cli.Console{In: strings.NewReader(""), Out: &out, Err: log, Now: time.Now,
		Getenv: func(name string) string { return environment[name] }}
	status := run(t.Context(), strings.Fields(line), c)
	got := showRun(out.String(), log.String(), status)
	if !regexp.MustCompile("(?s)" + pattern).MatchString(got) {
		t.Errorf("%s with %v: got %s, want %s", line, environment, got, pattern)
	}
}

func TestWorkerWithCredentialsRequiresAKafkaUser(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, filepath.Join(t.TempDir(), "data"))
	own := strings.Fields(b.addUser(t, "worker"))
	viewer := strings.Fields(b.addUser(t, "viewer"))
	b.mustRunAll(t, "users add --password-stdin stranger", "users add --password-stdin operator",
		"acls allow worker all * --group * --transactional-id * --yes",
		"acls allow viewer describe,describe-configs --cluster --yes",
		"acls allow operator alter --cluster --yes")
	w := startCommand(t, append([]string{"connect", "worker", "--listen", "127.0.0.1:0"}, own...)...)
	defer stopConnect(t, w)
	url := w.awaitLog(t, `(http://[\d.:]+)`)
	expectPage(t, url+"/health", "healthy")
	as := func(user, password string) map[string]string {
		return map[string]string{cli.ConnectURLVariable: url, cli.UserVariable: user,
			cli.PasswordVariable: password}
	}
	const view, change = "connect plugins", "connect pause missing"
	expectWith(t, as("", ""), view, `requires authentication.*exit status 1`)
	expectWith(t, as("worker", ""), view, `^! odradek: authentication requires a password`)
	expectWith(t, as("worker", "wrong"), view, `password is incorrect.*exit status 1`)
	expectWith(t, as("stranger", "pw"), view, `may not view.*exit status 1`)
	expectWith(t, as("viewer", "pw"), view, `file-source`)
	expectWith(t, as("viewer", "pw"), change, `may not change.*exit status 1`)
	expectWith(t, as("operator", "pw"), change, `Unknown connector`)
	expectWith(t, as("worker", "pw"), change, `Unknown connector`)
	expectWith(t, as("", ""), view+" "+strings.Join(viewer[2:], " "), `file-source`)

	file := appendText(t, t.TempDir(), "client.properties", "security.protocol=SASL_PLAINTEXT\n"+
		"sasl.mechanism=SCRAM-SHA-256\nsasl.username=viewer\nsasl.password=pw\n")
	expectWith(t, map[string]string{cli.CommandConfigVariable: file}, view+" --url "+url,
		`file-source`)
	home := map[string]string{"HOME": t.TempDir()}
	expectWith(t, home, "profiles create p --connect-url "+url+" "+strings.Join(viewer, " "), `p`)
	expectWith(t, home, view+" --profile p", `file-source`)

	// The console lends its own credentials only on request.
	pageOf := func(flags ...string) string {
		args := []string{"console", "--listen", "127.0.0.1:0", "--connect-url", url}
		console := startCommand(t, slices.Concat(args, viewer, flags)...)
		return console.awaitLog(t, `Console: (http://[\d.:]+)`) + "/connectors"
	}
	expectPage(t, pageOf("--allow-unauthenticated"), "No connectors")
	response := suite.Must(http.Get(pageOf()))
	response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("a visitor who has not signed in gets status %d", response.StatusCode)
	}
}

func expectPage(t *testing.T, url, want string) {
	t.Helper()
	suite.Eventually(t, time.Minute, func() error {
		response := suite.Must(http.Get(url))
		defer response.Body.Close()
		page := string(suite.Must(io.ReadAll(response.Body)))
		if response.StatusCode != http.StatusOK || !strings.Contains(page, want) {
			return fmt.Errorf("%s: status %d: %s", url, response.StatusCode, page)
		}
		return nil
	})
}

func TestCertificateIsNotLentToLocalUsers(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "trial")
	expectWith(t, nil, "security try "+dir, `Created a CA`)
	address := loopback.MustFreeAddress(t)
	b := startCommand(t, "serve", "--listeners", "SSL://"+address, "--log.dirs", dir+"/logs",
		"--shards", "1", "--ssl.keystore.location", dir+"/server.pem",
		"--ssl.truststore.location", dir+"/ca.pem", "--ssl.client.auth", "requested")
	b.awaitLog(t, `(ready) after`)
	anonymous := " --listen 127.0.0.1:0 -b " + address + " --tls-ca " + dir + "/ca.pem"
	certified := anonymous + " --tls-cert " + dir + "/client.pem"
	for flags, want := range map[string]string{anonymous: `file-source`, certified: `--api-users`} {
		w := startCommand(t, strings.Fields("connect worker"+flags)...)
		expectWith(t, nil, "connect plugins --url "+w.awaitLog(t, `(http://[\d.:]+)`), want)
		stopConnect(t, w)
	}
	expectWith(t, nil, "registry"+certified, `--allow-unauthenticated.*exit status 1`)
}
