package servers

import (
	"crypto/tls"
	"errors"
	"net"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

var hostNamePattern = regexp.MustCompile(`^[\w.-]+(:\d+)?$`)

// HTTPListener is the address, certificate and host names of an HTTP server.
type HTTPListener struct {
	// Server names the server in messages, and Example is its usual address.
	Server, Example string
	// AddressFlag is the name of the flag for Address, which the caller defines. Prefix is prepended
	// to the names of all other flags.
	AddressFlag, Prefix string

	Address      string
	AllowedHosts []string
	// TLS is set by Load, unless there is no certificate.
	TLS *tls.Config

	certificate, key string
}

// Register defines the flags other than AddressFlag.
func (l *HTTPListener) Register(flags *pflag.FlagSet) {
	p := l.Prefix
	flags.StringVar(&l.certificate, p+"https-cert", "", "serve HTTPS with this PEM certificate `FILE`")
	flags.StringVar(&l.key, p+"https-key", "", "private key `FILE`, if not with the certificate")
	flags.StringSliceVar(&l.AllowedHosts, p+"allow-host", nil,
		"also serve these host `NAMES`, such as a proxy's")
}

// Hide hides the flags with the prefix, which keeps the help of an embedding command short.
func (l *HTTPListener) Hide(flags *pflag.FlagSet) {
	flags.VisitAll(func(flag *pflag.Flag) {
		flag.Hidden = flag.Hidden || strings.HasPrefix(flag.Name, l.Prefix)
	})
}

// CheckUnused fails if a flag with the prefix was passed. Call it if Address is empty.
func (l *HTTPListener) CheckUnused(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(flag *pflag.Flag) {
		if strings.HasPrefix(flag.Name, l.Prefix) {
			err = cli.Usagef("--%s requires --%s HOST:PORT", flag.Name, l.AddressFlag)
		}
	})
	return err
}

// Load validates the flags and reads the certificate, whose names it adds to AllowedHosts. A port
// without a host is on loopback.
func (l *HTTPListener) Load() error {
	if _, err := strconv.ParseUint(l.Address, 10, 16); err == nil {
		l.Address = "127.0.0.1:" + l.Address
	}
	if _, port, err := net.SplitHostPort(l.Address); err != nil || port == "" {
		return cli.Usagef("--%s: invalid address %q: expected HOST:PORT, such as %s",
			l.AddressFlag, l.Address, l.Example)
	}
	for _, host := range l.AllowedHosts {
		if !hostNamePattern.MatchString(host) {
			return cli.Usagef("--%sallow-host: invalid name %q: expected one such as kafka.example.com",
				l.Prefix, host)
		}
	}
	if l.key != "" && l.certificate == "" {
		return cli.Usagef("--%[1]shttps-key requires --%[1]shttps-cert", l.Prefix)
	} else if l.certificate == "" {
		return nil
	}
	pair, err := cli.ReadKeyPair(l.certificate, l.key)
	if err != nil {
		return &cli.Error{Message: "load the " + l.Server + "'s certificate: " + err.Error(),
			Hint: "pass PEM files to --" + l.Prefix + "https-cert and --" + l.Prefix + "https-key"}
	}
	l.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	l.AllowedHosts = append(l.AllowedHosts, pair.Leaf.DNSNames...)
	return nil
}

// HTTPSHint is the remedy for passwords that would cross the network unencrypted.
func (l *HTTPListener) HTTPSHint() string {
	return "pass --" + l.Prefix + "https-cert FILE, or --" + l.Prefix +
		"allow-plain-http behind a proxy that terminates TLS"
}

// Explain describes a failure to serve the address. The hint can be empty.
func (l *HTTPListener) Explain(err error, hint string) error {
	if errors.Is(err, syscall.EADDRINUSE) {
		hint = "choose another port, or port 0 for any free one"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return &cli.Error{Hint: hint,
		Message: "--" + l.AddressFlag + " " + l.Address + ": " + err.Error()}
}
