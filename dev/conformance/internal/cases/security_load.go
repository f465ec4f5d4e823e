package cases

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/dev/conformance/internal/suite"
	"odradek/netio/certs"
	"odradek/netio/wait"
)

// rejectionsMin is the number of rejections that each revoked writer must see before the next step.
const rejectionsMin = 5

// underLoad rotates a broker's certificate and revokes a CA, a user, a password and an ACL while
// producers write. No acknowledged record may be lost, and no record sent after a revocation may be
// stored.
//
// docs/operate/security.md specifies the effect on open connections.
type underLoad struct {
	*securedBroker
	// authority is a CA that stays trusted. partner is a client CA that the case removes from the
	// trust store.
	authority, partner *certs.Issued
	// keyStore is the file from which the broker loads its certificate.
	keyStore string
	// serial is the serial number of the broker's certificate, or nil during a rotation.
	serial atomic.Pointer[string]

	untrusted, deleted, changed, forbidden revocation

	writers []*loadWriter
	running sync.WaitGroup
	stop    atomic.Bool
}

func securityUnderLoad(ctx context.Context, s *suite.Suite) error {
	b, err := newSecuredBroker(ctx, s)
	if err != nil {
		return err
	}
	u := &underLoad{securedBroker: b, keyStore: b.valid.dir + "/server.pem",
		untrusted: revocation{keepsConnections: true, wantError: certificateError},
		deleted:   revocation{wantError: saslError},
		changed:   revocation{keepsConnections: true, wantError: saslError},
		forbidden: revocation{wantError: regexp.MustCompile("TOPIC_AUTHORIZATION_FAILED")}}
	if err := u.writeCertificates(); err != nil {
		return err
	}
	if err := b.broker.Start(ctx); err != nil {
		return err
	}
	defer b.broker.Kill()
	err = u.change(ctx)
	u.stop.Store(true)
	u.running.Wait()
	if err != nil {
		return err
	}
	return u.checkWriters(ctx)
}

// writeCertificates replaces the certificates that `odradek security try` created, because the case
// needs CAs that can issue further certificates.
func (u *underLoad) writeCertificates() (err error) {
	expires := time.Now().Add(time.Hour)
	if u.authority, err = certs.NewAuthority("authority", expires); err != nil {
		return err
	}
	if u.partner, err = certs.NewAuthority("partner", expires); err != nil {
		return err
	}
	_, serverErr := issueCertificate(u.authority, u.keyStore, "broker", "127.0.0.1")
	_, adminErr := issueCertificate(u.authority, u.valid.dir+"/client.pem", "admin")
	return cmp.Or(serverErr, adminErr, u.trust(u.authority.Certificate+u.partner.Certificate))
}

// change starts the writers and applies each change in turn.
func (u *underLoad) change(ctx context.Context) error {
	for i, step := range []func(context.Context) error{
		u.startWriters,
		u.renewByFile, u.removeAuthority,
		u.renewByConfig, u.deleteUser,
		u.renewByFile, u.changePassword,
		u.renewByConfig, u.removeACL,
	} {
		err := step(ctx)
		if err == nil {
			err = u.awaitWriters(ctx)
		}
		if err != nil {
			return fmt.Errorf("step %d: %w", i, err)
		}
	}
	return nil
}

// startWriters gives each user one writer that keeps its connections and one that reconnects.
func (u *underLoad) startWriters(ctx context.Context) error {
	// Allow every user DESCRIBE and IDEMPOTENT_WRITE. A user that loses WRITE on its topic then fails
	// at Produce, and not already at Metadata or InitProducerId.
	_, describeErr := u.admin(ctx, nil, "acls", "allow", "*", "describe", "*")
	_, idErr := u.admin(ctx, nil, "acls", "allow", "*", "idempotent-write", "--cluster")
	if err := cmp.Or(describeErr, idErr); err != nil {
		return err
	}
	var all []*loadWriter
	for _, user := range []struct {
		name    string
		issuer  *certs.Issued
		revoked *revocation
	}{
		{"certified", u.authority, nil}, {"untrusted", u.partner, &u.untrusted},
		{"known", nil, nil}, {"deleted", nil, &u.deleted}, {"changed", nil, &u.changed},
		{"forbidden", nil, &u.forbidden},
	} {
		options, err := u.addUser(ctx, user.name, user.issuer)
		if err != nil {
			return err
		}
		steady := &loadWriter{name: user.name + "-steady", options: options}
		if user.revoked != nil && !user.revoked.keepsConnections {
			steady.revoked = user.revoked
		}
		all = append(all, steady, &loadWriter{name: user.name + "-reconnecting", options: options,
			reconnects: true, revoked: user.revoked})
	}
	return u.start(ctx, all...)
}

// topic returns a writer's topic. A writer's name starts with its user name.
func (u *underLoad) topic(writer string) string {
	return fmt.Sprintf("conformance-%d-%s", u.suite.RunID, writer)
}

func (u *underLoad) start(ctx context.Context, writers ...*loadWriter) error {
	create := []string{"topics", "create"}
	for _, w := range writers {
		w.topic = u.topic(w.name)
		create = append(create, w.topic)
	}
	if _, err := u.admin(ctx, nil, create...); err != nil {
		return err
	}
	for _, w := range writers {
		u.writers = append(u.writers, w)
		u.running.Go(func() { w.run(ctx, &u.stop) })
	}
	return nil
}

// addUser allows a user to write to its topics, and returns its client options. The user
// authenticates with a certificate or, if issuer is nil, a password.
func (u *underLoad) addUser(
	ctx context.Context, user string, issuer *certs.Issued,
) ([]kgo.Opt, error) {
	if _, err := u.admin(ctx, nil, "acls", "allow", user, "write", u.topic(user+"-*")); err != nil {
		return nil, err
	}
	if issuer == nil {
		return u.withPassword(ctx, user, "first")
	}
	pair, err := issueCertificate(issuer, u.valid.dir+"/"+user+".pem", user)
	return []kgo.Opt{kgo.SeedBrokers(u.addresses["SSL"]), u.dialer(u.clientTLS(pair))}, err
}

// withPassword creates a user or changes its password, and returns its client options.
func (u *underLoad) withPassword(ctx context.Context, user, password string) ([]kgo.Opt, error) {
	_, err := u.admin(ctx, []byte(password), "users", "add", user, "--password-stdin")
	return []kgo.Opt{kgo.SeedBrokers(u.addresses["SASL_SSL"]), u.dialer(u.clientTLS()),
		kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism())}, err
}

func (u *underLoad) clientTLS(presented ...tls.Certificate) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(u.authority.Certificate))
	for _, pair := range presented {
		// Always present the certificate. If it were in config.Certificates, Go would withhold it once
		// the broker no longer lists its CA as acceptable.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &pair, nil
		}
	}
	return config
}

// dialer returns a dialer that fails if the broker presents an outdated certificate while no
// rotation is in progress.
func (u *underLoad) dialer(config *tls.Config) kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) {
		want := u.serial.Load()
		conn, serial, err := dialTLS(ctx, address, config)
		if err == nil && want != nil && want == u.serial.Load() && serial != *want {
			return nil, errors.Join(fmt.Errorf("certificate %s, want %s", serial, *want), conn.Close())
		}
		return conn, err
	})
}

func (u *underLoad) renewByFile(ctx context.Context) error {
	return u.renew(ctx, func() error { return nil })
}

func (u *underLoad) renewByConfig(ctx context.Context) error {
	u.keyStore += ".next"
	return u.renew(ctx, func() error {
		_, err := u.admin(ctx, nil, "configs", "alter", "broker", "1",
			"listener.name.ssl.ssl.keystore.location="+u.keyStore,
			"listener.name.sasl_ssl.ssl.keystore.location="+u.keyStore)
		return err
	})
}

// renew writes a new certificate to keyStore, calls announce, and waits until both TLS listeners
// present the new certificate.
func (u *underLoad) renew(ctx context.Context, announce func() error) error {
	u.serial.Store(nil)
	pair, err := issueCertificate(u.authority, u.keyStore, "broker", "127.0.0.1")
	if err != nil {
		return err
	}
	if err := announce(); err != nil {
		return err
	}
	want := pair.Leaf.SerialNumber.String()
	for _, protocol := range []string{"SSL", "SASL_SSL"} {
		if err := u.await(ctx, "the new certificate at "+protocol, func() bool {
			serial, _ := u.handshake(ctx, protocol, pair) // serial is empty if the handshake failed
			return serial == want
		}); err != nil {
			return err
		}
	}
	u.serial.Store(&want)
	return nil
}

func (u *underLoad) removeAuthority(ctx context.Context) error {
	pair, err := issueCertificate(u.partner, u.valid.dir+"/probe.pem", "probe")
	if err != nil {
		return err
	}
	return u.untrusted.apply(func() error {
		if err := u.trust(u.authority.Certificate); err != nil {
			return err
		}
		return u.await(ctx, "the removal of the authority", func() bool {
			_, err := u.handshake(ctx, "SSL", pair)
			return certificateError.MatchString(fmt.Sprint(err))
		})
	})
}

func (u *underLoad) deleteUser(ctx context.Context) error {
	return u.deleted.apply(func() error {
		_, err := u.admin(ctx, nil, "users", "remove", "deleted")
		return err
	})
}

func (u *underLoad) changePassword(ctx context.Context) error {
	w := &loadWriter{name: "changed-new-password", reconnects: true}
	if err := u.changed.apply(func() (err error) {
		w.options, err = u.withPassword(ctx, "changed", "second")
		return err
	}); err != nil {
		return err
	}
	return u.start(ctx, w)
}

func (u *underLoad) removeACL(ctx context.Context) error {
	return u.forbidden.apply(func() error {
		_, err := u.admin(ctx, nil, "acls", "remove", "forbidden", "write", u.topic("forbidden-*"))
		return err
	})
}

// awaitWriters waits until each revoked writer has seen rejectionsMin rejections, and every other
// writer has completed enough rounds to include a reconnection.
func (u *underLoad) awaitWriters(ctx context.Context) error {
	var before []int64
	for _, w := range u.writers {
		before = append(before, w.rounds.Load())
	}
	for i, w := range u.writers {
		what, count, want := "records of ", &w.rounds, before[i]+2*roundsPerClient
		if w.revoked != nil && w.revoked.applied.Load() {
			what, count, want = "refusals of ", &w.rejections, rejectionsMin
		}
		if err := u.await(ctx, what+w.name, func() bool { return count.Load() >= want }); err != nil {
			return err
		}
	}
	return nil
}

// await waits for a condition. It fails early if a writer has failed.
func (u *underLoad) await(ctx context.Context, what string, met func() bool) error {
	for !met() {
		if ctx.Err() != nil {
			return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
		}
		for _, w := range u.writers {
			if err := w.failure.Get(); err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
		}
		wait.Sleep(ctx, 20*time.Millisecond)
	}
	return nil
}

func (u *underLoad) checkWriters(ctx context.Context) error {
	var acknowledged, late, clients int
	for _, w := range u.writers {
		values, err := u.admin(ctx, nil, "consume", w.topic)
		if err := cmp.Or(err, w.check(strings.Fields(string(values)))); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		clients += w.clients
		for _, r := range w.records {
			if r.acknowledged {
				acknowledged++
			} else if r.late {
				late++
			}
		}
	}
	fmt.Fprintf(u.suite.Out, "      %d writers, %d clients: %d acknowledged records present, %d "+
		"sent after a revocation absent\n", len(u.writers), clients, acknowledged, late)
	return nil
}

// handshake connects to a listener and returns the serial number of the broker's certificate. It
// uses TLS 1.2, because in TLS 1.3 the client's handshake succeeds even if the broker rejects the
// client certificate.
func (u *underLoad) handshake(
	ctx context.Context, protocol string, presented tls.Certificate,
) (string, error) {
	config := u.clientTLS(presented)
	config.MaxVersion = tls.VersionTLS12
	conn, serial, err := dialTLS(ctx, u.addresses[protocol], config)
	if err != nil {
		return "", err
	}
	return serial, conn.Close()
}

// trust writes the broker's trust store.
func (u *underLoad) trust(authorities string) error {
	return os.WriteFile(u.valid.dir+"/ca.pem", []byte(authorities), 0o600)
}

// issueCertificate writes a new certificate and its key to a file.
func issueCertificate(
	authority *certs.Issued, file, name string, hosts ...string,
) (tls.Certificate, error) {
	issued, err := authority.Issue(name, hosts...)
	if err != nil {
		return tls.Certificate{}, err
	}
	if err := os.WriteFile(file, []byte(issued.Key+issued.Certificate), 0o600); err != nil {
		return tls.Certificate{}, err
	}
	return tls.LoadX509KeyPair(file, file)
}
