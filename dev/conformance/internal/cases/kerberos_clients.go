package cases

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

const authorityFile = "ca.pem"

// kerberosFranz logs in with a keytab.
type kerberosFranz struct {
	*kerberized
	trust *tls.Config
}

func newKerberosFranz(_ context.Context, b *kerberized) (kerberosClient, error) {
	authority, err := os.ReadFile(b.path(authorityFile))
	trust := &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AppendCertsFromPEM(authority)
	return kerberosFranz{b, trust}, err
}

func (f kerberosFranz) produce(
	ctx context.Context, principal, topic string, lines io.Reader,
) error {
	client, err := (&clients.Franz{Bootstrap: f.plaintext}).Open(f.realm.Franz(principal))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Ping(ctx); err != nil { // a producer would retry a failed authentication
		return err
	}
	var failed clients.FirstError
	for reader := bufio.NewReader(lines); failed.Get() == nil; {
		line, err := reader.ReadBytes('\n')
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		client.Produce(ctx, &kgo.Record{Topic: topic, Value: line[:len(line)-1]},
			func(_ *kgo.Record, err error) { failed.Set(err) })
	}
	return errors.Join(client.Flush(ctx), failed.Get())
}

func (f kerberosFranz) consume(
	ctx context.Context, principal, topic string, count int,
) ([]byte, error) {
	client, err := (&clients.Franz{Bootstrap: f.tls}).Open(f.realm.Franz(principal),
		kgo.DialTLSConfig(f.trust), kgo.ConsumeTopics(topic))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var lines []byte
	for count > 0 {
		fetches := client.PollRecords(ctx, count)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		for _, r := range fetches.Records() {
			lines, count = append(append(lines, r.Value...), '\n'), count-1
		}
	}
	return lines, nil
}

// kerberosKcat logs in with a ticket cache.
type kerberosKcat struct{ *kerberized }

func newKerberosKcat(ctx context.Context, b *kerberized) (kerberosClient, error) {
	if err := tools.InstallKcatKerberos(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", suite.ErrSkip, err)
	}
	return kerberosKcat{b}, nil
}

func (k kerberosKcat) produce(ctx context.Context, principal, topic string, lines io.Reader) error {
	arguments := []string{"-P", "-t", topic, "-b", k.plaintext,
		"-X", "security.protocol=SASL_PLAINTEXT"}
	if principal == allowedPrincipal {
		// Survive the end of a session: -E continues while the only broker is disconnected.
		arguments = append(arguments, "-E", "-X", "enable.idempotence=true")
	}
	_, err := k.run(ctx, principal, lines, arguments...)
	return err
}

func (k kerberosKcat) consume(
	ctx context.Context, principal, topic string, count int,
) ([]byte, error) {
	arguments := []string{"-C", "-t", topic, "-b", k.tls, "-c", fmt.Sprint(count),
		"-X", "security.protocol=SASL_SSL", "-X", "ssl.ca.location=" + k.path(authorityFile)}
	if principal == allowedPrincipal {
		arguments = append(arguments, "-E")
	}
	return k.run(ctx, principal, nil, arguments...)
}

func (k kerberosKcat) run(
	ctx context.Context, principal string, in io.Reader, args ...string,
) ([]byte, error) {
	cache := k.path("tickets")
	if err := k.realm.Kinit(cache, k.realm.Keytab(principal), principal); err != nil {
		return nil, err
	}
	command := exec.CommandContext(ctx, "kcat", append(args, "-X", "sasl.mechanism=GSSAPI",
		"-X", "sasl.kerberos.service.name="+server.KerberosService,
		"-X", "sasl.kerberos.min.time.before.relogin=0")...) // do not run kinit
	command.Env = append(k.realm.Env(), "KRB5CCNAME=FILE:"+cache)
	out, _, err := outputAndLog(command, in)
	return out, err
}

// kerberosJava is the console producer and consumer, which log in with a keytab.
type kerberosJava struct{ *kerberized }

func newKerberosJava(_ context.Context, b *kerberized) (kerberosClient, error) {
	return kerberosJava{b}, nil
}

func (j kerberosJava) produce(ctx context.Context, principal, topic string, lines io.Reader) error {
	_, err := j.run(ctx, principal, "SASL_PLAINTEXT", lines, "console-producer",
		"--bootstrap-server", j.plaintext, "--topic", topic, "--request-timeout-ms", "30000")
	return err
}

func (j kerberosJava) consume(
	ctx context.Context, principal, topic string, count int,
) ([]byte, error) {
	return j.run(ctx, principal, "SASL_SSL", nil, "console-consumer", "--bootstrap-server", j.tls,
		"--topic", topic, "--from-beginning", "--max-messages", fmt.Sprint(count))
}

func (j kerberosJava) run(
	ctx context.Context, principal, protocol string, in io.Reader, tool string, args ...string,
) ([]byte, error) {
	const file = "client.properties"
	if err := j.write(file, j.realm.ClientProperties(principal)+"security.protocol="+protocol+
		"\nssl.truststore.type=PEM\nssl.truststore.location="+j.path(authorityFile)); err != nil {
		return nil, err
	}
	out, log, err := outputAndLog(exec.CommandContext(ctx, "java", slices.Concat(
		[]string{j.realm.JavaOption()},
		j.suite.Java.ShortRunArguments(tool, append(args, "--command-config", j.path(file))))...), in)
	if err == nil && strings.Contains(log, "ERROR") { // the tools exit with status 0 after some errors
		err = errors.New(log)
	}
	return out, err
}

// outputAndLog runs a client, and returns its stdout and the start of its stderr, also in an error.
func outputAndLog(command *exec.Cmd, in io.Reader) ([]byte, string, error) {
	var stderr bytes.Buffer
	command.Stdin, command.Stderr, command.WaitDelay = in, &stderr, 5*time.Second
	out, err := command.Output()
	log := fmt.Sprintf("%.4000s", &stderr)
	if err != nil {
		err = fmt.Errorf("%w: %s", err, log)
	}
	return out, log, err
}
