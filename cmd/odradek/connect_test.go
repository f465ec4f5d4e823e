package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

// startConnect starts an `odradek connect` command against b.
func startConnect(t *testing.T, b *testBroker, args ...string) *testBroker {
	return startCommand(t, slices.Concat([]string{"connect"}, args, []string{"-b", b.address})...)
}

func stopConnect(t *testing.T, p *testBroker) {
	t.Helper()
	p.cancel()
	if status := <-p.status; status != cli.ExitOK {
		t.Errorf("exit status %d: %s", status, p.log)
	}
}

// appendText appends text to the named file in dir, and returns the file's path. Each "DIR" in text
// is replaced with dir.
func appendText(t *testing.T, dir, name, text string) string {
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteString(strings.ReplaceAll(text, "DIR", dir)); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

func TestConnectRunResumesFromCommittedOffsets(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, dir := startTestBroker(t), t.TempDir()
	defer b.stop(t)
	b.runLine(t, "odradek topics create lines")
	appendText(t, dir, "secrets", "topic=lines")
	source := appendText(t, dir, "in.json",
		`{"name":"in","config":{"connector.class":"FileStreamSource","file":"DIR/in","topic":"lines"}}`)
	sink := appendText(t, dir, "out.properties", "\ufeffname=out\r\nconnector.class=file-sink\r\n"+
		"file=DIR/out \r\ntopics=${file:DIR/secrets:topic}")
	for _, c := range []struct{ line, flag, progress string }{
		{"one\n", "--json=false", `(out): 1 record`},
		{"two\n", "--json", `"(out)",.*"records":1,`},
	} {
		appendText(t, dir, "in", c.line)
		p := startConnect(t, b, "run", source, sink, c.flag)
		p.awaitLog(t, c.progress)
		stopConnect(t, p)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "out")); string(got) != "one\ntwo\n" {
		t.Errorf("the sink wrote %q: %v", got, err)
	}
	confined := startConnect(t, b, "run", source, "--allow-env", "X")
	confined.awaitLog(t, `(--allow-dir)`)
	stopConnect(t, confined)
}

func TestConnectRunContinuesBesideAHaltedConnector(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, dir := startTestBroker(t), t.TempDir()
	defer b.stop(t)
	b.runLine(t, "odradek topics create lines")
	appendText(t, dir, "in", "")
	source := appendText(t, dir, "in.properties",
		"name=in\nconnector.class=file-source\nfile=DIR/in\ntopic=lines")
	sink := appendText(t, dir, "out.properties", "name=out\nconnector.class=file-sink\nfile=DIR/out\n"+
		"topics=lines\nconsumer.override.auto.offset.reset=none")
	p := startConnect(t, b, "run", source, sink)
	p.awaitLog(t, `(ERROR) task halted`)
	appendText(t, dir, "in", "one\n")
	p.awaitLog(t, `(in): 1 record`)
	p.awaitLog(t, `(out): .* running, 1 halted`)
	p.cancel()
	if status := <-p.status; status != 1 {
		t.Errorf("exit status %d: %s", status, p.log)
	}
}

// TestConnectWorker runs testdata/connect against a worker with TLS and a password. In a script,
// API expands to the worker's connection flags, and "await TEXT" repeats a command until it prints
// TEXT.
func TestConnectWorker(t *testing.T) {
	t.Parallel()
	script.Run(t, "testdata/connect/*.txt", shellFormat, func(t *testing.T, cs script.Commands) {
		b, dir := startTestBroker(t), clitest.WriteCertificates(t)
		defer b.stop(t)
		appendText(t, dir, "password", "pw\n")
		appendText(t, dir, "in", "one\ntwo\n")
		appendText(t, dir, "in.properties", "name=in\nconnector.class=file-source\nfile=DIR/in\ntopic=t")
		w := startConnect(t, b, "worker", "--listen", "127.0.0.1:0", "--id", "w1", "--allow-dir", dir,
			"--api-cert", dir+"/node.pem", "--api-users", appendText(t, dir, "users", "ann: pw"))
		address := w.awaitLog(t, `(https://[\d.:]+)`)
		defer stopConnect(t, w)
		expand := strings.NewReplacer("DIR", dir, "WORKER", address)
		fileOffset := regexp.MustCompile(`identity=[^)]*`)
		abbreviate := strings.NewReplacer(dir, "DIR", address, "WORKER")
		for c := range cs {
			const flags = "--url WORKER --tls-ca DIR/ca.pem --user ann --password-file DIR/password"
			line, awaited := expand.Replace(strings.ReplaceAll(c.Text, "API", flags)), ""
			if rest, ok := strings.CutPrefix(line, "await "); ok {
				awaited, line, _ = strings.Cut(rest, " ")
			}
			for {
				if output := abbreviate.Replace(b.runLine(t, line)); strings.Contains(output, awaited) {
					c.Printf("%s", fileOffset.ReplaceAllString(output, "OFFSET"))
					break
				}
			}
		}
	})
}

func TestConnectTakesAWorkerFile(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, dir := startTestBroker(t), clitest.WriteCertificates(t)
	defer b.stop(t)
	appendText(t, dir, "secrets", "brokers="+b.address)
	file := appendText(t, dir, "worker.properties", `bootstrap.servers=${file:DIR/secrets:brokers}
		group.id=shop
		offset.storage.topic=positions
		value.converter=org.apache.kafka.connect.json.JsonConverter
		value.converter.schemas.enable=false
		listeners=HTTPS://127.0.0.1:0
		listeners.https.ssl.keystore.location=DIR/node.pem`)
	source := appendText(t, dir, "in.properties",
		"name=in\nconnector.class=file-source\nfile=DIR/in\ntopic=t\nconfig.action.reload=none")
	expect := func(line, want string) {
		if got := b.runLine(t, line); !strings.Contains(got, want) {
			t.Fatalf("%s: got %q, want %q", line, got, want)
		}
	}
	iam := appendText(t, dir, "iam.properties",
		"group.id=g\nsecurity.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM")
	expect("odradek connect run --check "+iam+" "+source, "unsupported SASL mechanism")
	appendText(t, dir, "in", "one\n")
	run := startCommand(t, "connect", "run", file, source)
	run.awaitLog(t, `(in): 1 record`)
	stopConnect(t, run)
	expect("odradek connect offsets show in --run --worker-config "+file, "position=4")

	w := startCommand(t, "connect", "worker", file, "--allow-dir", dir)
	defer stopConnect(t, w)
	api := " --tls-ca " + dir + "/ca.pem --url " + w.awaitLog(t, `(https://[\d.:]+)`)
	appendText(t, dir, "in", "two\n")
	expect("odradek connect create "+source+api, "no effect here: config.action.reload")
	w.awaitLog(t, `moved the offsets.*to=(positions)`)
	expect("odradek consume t --committed --follow --max 2", "\"one\"\n\"two\"\n")
}

func TestConnectRunsAMirrorMakerFile(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	a, b := startTestBroker(t), startTestBroker(t)
	defer a.stop(t)
	defer b.stop(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0") // a cluster that never responds
	if err != nil {
		t.Fatal(err)
	}
	a.runLine(t, "odradek topics create t")
	a.runLine(t, "printf 'one' | odradek produce t")
	file := appendText(t, t.TempDir(), "mm2.properties", fmt.Sprintf(`clusters=down,a,b
		down.bootstrap.servers=%s
		a.bootstrap.servers=%s
		b.bootstrap.servers=%s
		a->b.enabled=true
		a->down.enabled=true
		connector.class=MirrorSourceConnector
		emit.heartbeats.enabled=false
		replication.factor=1
		checkpoints.topic.replication.factor=1`, silent.Addr(), a.address, b.address))
	run := startCommand(t, "connect", "run", file)
	run.awaitLog(t, `(mm2-a-b-source): [1-9]`)
	silent.Close()
	stopConnect(t, run)
	got := b.runLine(t, "odradek consume a.t") +
		a.runLine(t, "odradek connect offsets show mm2-a-b-source --run --worker-config "+file)
	if !strings.HasPrefix(got, "one\n") || !strings.Contains(got, "topic=t") {
		t.Errorf("got %q", got)
	}
}

func TestMirrorStopsWithoutItsSource(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	a, b := startTestBroker(t), startTestBroker(t)
	defer b.stop(t)
	file := appendText(t, t.TempDir(), "mm2.properties", fmt.Sprintf(`clusters=a,b
		a.bootstrap.servers=%s
		b.bootstrap.servers=%s
		a->b.enabled=true`, a.address, b.address))
	run := startCommand(t, "connect", "run", file)
	run.awaitLog(t, `(mm2-b-a-heartbeat-for-a-b): [1-9]`)
	a.stop(t)
	run.awaitLog(t, `(a request to the cluster failed).*cluster=a`)
	stopConnect(t, run)
	if !strings.Contains(run.log.String(), "stopping without a last commit") {
		t.Errorf("the run waited for the source: %s", run.log)
	}
}

func TestConnectPluginsWrapsDescriptionsOnATerminal(t *testing.T) {
	out, _, status := runCommand(true, "", "connect", "plugins", "postgres-source")
	if status != 0 || !strings.Contains(out, "\ndatabase.port (int, default 5432)\n    ") {
		t.Fatalf("status %d:\n%s", status, out)
	}
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, " ") && len(line) > 101 {
			t.Errorf("this line is too long: %s", line)
		}
	}
}
