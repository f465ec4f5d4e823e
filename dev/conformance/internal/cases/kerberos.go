package cases

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"strings"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

// The rules map allowedPrincipal to team-alice, and deniedPrincipal to alice. None matches
// unmappedPrincipal.
const (
	principalRules    = "RULE:[2:$2-$1](app-.*)s/app/team/,RULE:[1:$1]"
	allowedPrincipal  = "alice/app"
	deniedPrincipal   = "alice"
	unmappedPrincipal = "alice/other"
)

// The counters that show the end of a session.
const (
	reauthenticatedCounter = "successful_reauthentication_total"
	disconnectedCounter    = "expired_connections_killed_count"
)

var (
	authorizationError  = regexp.MustCompile(`(?i)authorization.?(failed|exception)|not authorized`)
	authenticationError = regexp.MustCompile(`(?i)authentication.?(failed|error|exception)`)
)

// kerberosClient writes lines to partition 0 of a topic over SASL_PLAINTEXT, and reads the first
// count lines over SASL_SSL.
type kerberosClient interface {
	produce(ctx context.Context, principal, topic string, lines io.Reader) error
	consume(ctx context.Context, principal, topic string, count int) ([]byte, error)
}

// kerberosCases each start their own broker and MIT KDC.
//
// franz-go, kcat (librdkafka) and the Java console tools authenticate with GSSAPI. Each writes over
// SASL_PLAINTEXT until its session has been renewed, and reads the same lines back over SASL_SSL.
// ACLs must apply to the name that sasl.kerberos.principal.to.local.rules give a principal, and
// a principal that matches no rule must not authenticate.
func kerberosCases() []suite.Case {
	return []suite.Case{
		{Name: "kerberos/franz-go", Run: withKerberos(newKerberosFranz)},
		{Name: "kerberos/kcat", Run: withKerberos(newKerberosKcat)},
		{Name: "kerberos/java", NeedsKafka: true, Run: withKerberos(newKerberosJava)},
	}
}

func withKerberos(newClient func(context.Context, *kerberized) (kerberosClient, error)) suite.Func {
	return func(ctx context.Context, s *suite.Suite) error {
		r, err := server.StartRealm(allowedPrincipal, deniedPrincipal, unmappedPrincipal)
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %w", suite.ErrSkip, err)
		} else if err != nil {
			return err
		}
		defer r.Close()
		b, err := startKerberized(ctx, s, r)
		if err != nil {
			return err
		}
		defer b.Kill()
		c, err := newClient(ctx, b)
		if err != nil {
			return err
		}
		if err := b.check(ctx, c); err != nil {
			return fmt.Errorf("%w; the broker's log ends with: %s", err, b.Output())
		}
		return nil
	}
}

func (b *kerberized) check(ctx context.Context, c kerberosClient) error {
	topic := b.suite.TopicName()
	for _, command := range []string{
		"topics create " + topic + " --partitions 1",
		"acls allow team-alice write " + topic,
		"acls allow team-alice read " + topic + " --group *",
		"acls allow " + deniedPrincipal + "@" + b.realm.Realm + " write " + topic, // not a mapped name
	} {
		if _, err := b.admin(ctx, strings.Fields(command)...); err != nil {
			return err
		}
	}
	written, err := b.produceAcrossSessions(ctx, c, topic)
	if err != nil {
		return fmt.Errorf("produce as %s: %w", allowedPrincipal, err)
	}
	read, err := c.consume(ctx, allowedPrincipal, topic, bytes.Count(written, []byte("\n")))
	if err := cmp.Or(err, suite.Equal(read, written)); err != nil {
		return fmt.Errorf("consume as %s: %w", allowedPrincipal, err)
	}
	_, err = c.consume(ctx, deniedPrincipal, topic, 1)
	if !authorizationError.MatchString(fmt.Sprint(err)) {
		return fmt.Errorf("consume as %s: the error is %v, want %s", deniedPrincipal, err,
			authorizationError)
	}
	for principal, want := range map[string]*regexp.Regexp{
		deniedPrincipal: authorizationError, unmappedPrincipal: authenticationError,
	} {
		err := c.produce(ctx, principal, topic, strings.NewReader("forbidden\n"))
		if !want.MatchString(fmt.Sprint(err)) {
			return fmt.Errorf("produce as %s: the error is %v, want %s", principal, err, want)
		}
	}
	stored, err := b.admin(ctx, "consume", topic)
	return cmp.Or(err, suite.Equal(stored, written))
}

// produceAcrossSessions feeds one producer until its first session has ended, and then some more.
// It returns the lines.
func (b *kerberized) produceAcrossSessions(
	ctx context.Context, c kerberosClient, topic string,
) ([]byte, error) {
	in, out := io.Pipe()
	var written bytes.Buffer
	fed := make(chan error, 1)
	go func() {
		fed <- b.feed(ctx, io.MultiWriter(out, &written), c)
		out.Close()
	}()
	err := c.produce(ctx, allowedPrincipal, topic, in)
	in.Close()
	err = cmp.Or(err, <-fed)
	return written.Bytes(), err
}

func (b *kerberized) feed(ctx context.Context, to io.Writer, c kerberosClient) error {
	for n := 0; wait.Sleep(ctx, suite.PollInterval); n++ {
		// The lines are long because kcat reads its input in blocks.
		if _, err := fmt.Fprintln(to, n, strings.Repeat("ticket ", 1000)); err != nil {
			return err
		}
		ended, err := b.counter(ctx, reauthenticatedCounter)
		// Before version 2.2, librdkafka does not re-authenticate. It reconnects instead.
		if _, isKcat := c.(kerberosKcat); isKcat && ended == 0 && err == nil {
			ended, err = b.counter(ctx, disconnectedCounter)
		}
		if err != nil {
			return err
		}
		if ended > 0 {
			// Java's console producer ends a line at a carriage return.
			_, err = to.Write(bytes.ReplaceAll(suite.ExampleLines(), []byte("\r"), nil))
			return err
		}
	}
	return errors.New("the client did not re-authenticate")
}
