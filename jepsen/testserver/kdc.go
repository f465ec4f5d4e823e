package testserver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

const realm = "ODRADEK.TEST"

// krb5Conf takes the realm, the KDC's address and more lines for [libdefaults]. It turns off every
// use of DNS, so a service's host name is the one that the client dials.
const krb5Conf = `[libdefaults]
 default_realm = %[1]s
 dns_lookup_kdc = false
 dns_lookup_realm = false
 dns_canonicalize_hostname = false
 qualify_shortname = ""
 rdns = false
 %[3]s

[realms]
 %[1]s = {
  kdc = %[2]s
 }
`

// kdcConf takes the realm, the KDC's address and its directory.
const kdcConf = `[realms]
 %[1]s = {
  kdc_listen = %[2]s
  kdc_tcp_listen = %[2]s
  database_name = %[3]s/principal
  key_stash_file = %[3]s/stash
  acl_file = %[3]s/kadm5.acl
  max_life = 10h
  max_renewable_life = 7d
  default_principal_flags = +preauth
  supported_enctypes = aes256-cts-hmac-sha1-96:normal aes128-cts-hmac-sha1-96:normal
 }

[dbmodules]
 %[1]s = {
  db_library = db2
  disable_last_success = true
  disable_lockout = true
 }

[logging]
 default = STDERR
`

// KDCServer is MIT's Kerberos KDC on 127.0.0.1, over UDP and TCP. It requires preauthentication.
// Its methods accept principals with or without the realm.
type KDCServer struct {
	Realm string
	// Address is 127.0.0.1:PORT.
	Address string
	// Config is the path of the realm's krb5.conf.
	Config string

	dir     string
	process *process.Process // nil while killed
}

// StartKDC creates a realm without users in a temporary directory, and waits until its KDC accepts
// connections. Settings are lines for the [libdefaults] section of krb5.conf, such as
// "clockskew = 2". They apply to the KDC and to its clients.
func StartKDC(settings ...string) (_ *KDCServer, err error) {
	s := &KDCServer{Realm: realm}
	if s.Address, err = loopback.FreeAddress(); err != nil {
		return nil, err
	}
	if s.dir, err = os.MkdirTemp("", "odradek-kdc-"); err != nil {
		return nil, err
	}
	s.Config = filepath.Join(s.dir, "krb5.conf")
	if err := s.create(settings); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *KDCServer) create(settings []string) error {
	if err := errors.Join(
		os.WriteFile(s.Config,
			fmt.Appendf(nil, krb5Conf, s.Realm, s.Address, strings.Join(settings, "\n ")), 0o600),
		os.WriteFile(filepath.Join(s.dir, "kdc.conf"),
			fmt.Appendf(nil, kdcConf, s.Realm, s.Address, s.dir), 0o600),
	); err != nil {
		return err
	}
	if _, err := s.run("kdb5_util", "-P", rand.Text(), "create", "-s"); err != nil {
		return err
	}
	return s.Restart()
}

// Env returns the variables that confine MIT's programs and libraries to this realm and its
// directory.
func (s *KDCServer) Env() []string {
	return []string{"KRB5_CONFIG=" + s.Config, "KRB5_KDC_PROFILE=" + filepath.Join(s.dir, "kdc.conf"),
		"KRB5CCNAME=FILE:" + filepath.Join(s.dir, "ccache"), "KRB5RCACHEDIR=" + s.dir}
}

// Tool returns a command for one of MIT's programs, such as klist or kvno, that uses this realm.
func (s *KDCServer) Tool(name string, arguments ...string) *exec.Cmd {
	if _, err := exec.LookPath(name); err != nil {
		name = filepath.Join("/usr/sbin", name) // not in the PATH of Debian's ordinary users
	}
	command := exec.Command(name, arguments...)
	command.Env = append(s.Env(), "PATH="+os.Getenv("PATH"), "LC_ALL=C")
	return command
}

func (s *KDCServer) run(name string, arguments ...string) (string, error) {
	output, err := s.Tool(name, arguments...).CombinedOutput()
	if errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("%w; run .ci/servers, or install MIT Kerberos "+
			"(Debian: krb5-kdc, krb5-admin-server and krb5-user)", err)
	}
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, strings.Join(arguments, " "), err, output)
	}
	return string(output), nil
}

// Admin runs a kadmin command, such as "modprinc", "-maxlife", "5s", "alice", and returns its
// output.
func (s *KDCServer) Admin(command ...string) (string, error) {
	output, err := s.run("kadmin.local", append([]string{"-p", "admin"}, command...)...)
	if strings.Contains(output, "kadmin.local: ") { // ktadd exits with status 0 after an error
		return "", fmt.Errorf("%s: %s", strings.Join(command, " "), output)
	}
	return output, err
}

// AddPrincipal creates a principal with random keys. Options are those of kadmin's addprinc, such
// as "-maxlife", "5s" or "-e", "aes256-sha2:normal".
func (s *KDCServer) AddPrincipal(principal string, options ...string) error {
	_, err := s.Admin(append(append([]string{"addprinc", "-randkey"}, options...), principal)...)
	return err
}

// WriteKeytab adds the current keys of principals to a keytab, which it creates if necessary.
func (s *KDCServer) WriteKeytab(path string, principals ...string) error {
	_, err := s.Admin(append([]string{"ktadd", "-k", path, "-norandkey"}, principals...)...)
	return err
}

// NewKeytab is AddPrincipal and WriteKeytab. It returns the path of a keytab that Close deletes.
func (s *KDCServer) NewKeytab(principal string, options ...string) (string, error) {
	if err := s.AddPrincipal(principal, options...); err != nil {
		return "", err
	}
	path := filepath.Join(s.dir, strings.ReplaceAll(principal, "/", "_")+".keytab")
	return path, s.WriteKeytab(path, principal)
}

// RotateKeytab gives a principal new keys with the next version number, and adds them to a keytab.
// The keytab keeps its earlier keys, which tickets that were already issued need.
func (s *KDCServer) RotateKeytab(path, principal string) error {
	_, err := s.Admin("ktadd", "-k", path, principal)
	return err
}

// Kinit writes a ticket-granting ticket to the ticket cache at the path cache. Options are those of
// kinit, such as "-l", "5s".
func (s *KDCServer) Kinit(cache, keytab, principal string, options ...string) error {
	arguments := append([]string{"-c", "FILE:" + cache, "-k", "-t", keytab}, options...)
	_, err := s.run("kinit", append(arguments, principal)...)
	return err
}

// Log returns the end of the KDC's log, which has a line for each request.
func (s *KDCServer) Log() string { return process.Tail(filepath.Join(s.dir, "log")) }

// Kill stops the KDC. The other methods, except Kinit, still work.
func (s *KDCServer) Kill() {
	s.process.Kill()
	s.process = nil
}

// Restart starts the KDC again, at the same address and with the same principals.
func (s *KDCServer) Restart() (err error) {
	s.Kill()
	s.process, err = process.Start(s.Tool("krb5kdc", "-n"),
		process.Options{LogPath: filepath.Join(s.dir, "log")})
	if err != nil {
		return err
	}
	return s.process.Await(context.Background(), pollInterval, startTimeout, s.probe)
}

func (s *KDCServer) probe(ctx context.Context) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// Close stops the KDC and deletes its directory.
func (s *KDCServer) Close() error {
	s.Kill()
	return os.RemoveAll(s.dir)
}
