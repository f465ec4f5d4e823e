package clientconfig

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"odradek/core/metadata/config"
	"odradek/netio/kerberos"
)

// The Kerberos properties. The first two are librdkafka's.
const (
	KerberosKeytab    = "sasl.kerberos.keytab"
	KerberosPrincipal = "sasl.kerberos.principal"
	KerberosService   = config.KerberosServiceName
)

const (
	krb5Module     = "Krb5LoginModule"
	serviceDefault = "kafka"
	jaasBytesMax   = 1 << 20
)

// Kerberos holds the properties for GSSAPI. The zero value selects the default ticket cache.
type Kerberos struct {
	// Module is the Krb5LoginModule of sasl.jaas.config, or nil.
	Module *config.LoginModule
	// Keytab and Principal override the module's options.
	Keytab, Principal string
	Service           string
}

// Environment is what a Kerberos login reads besides its properties.
type Environment struct {
	// Getenv supplies the Java options, which may name a JAAS file and krb5.conf.
	Getenv func(name string) string
	// Open opens the JAAS file, keytabs and ticket caches.
	Open func(path string) (*os.File, error)
}

// Configured reports whether a property or the JAAS file asks for Kerberos. A client that has
// neither a mechanism nor a user then uses GSSAPI, which is Kafka's default.
func (k Kerberos) Configured(env Environment) bool {
	if k != (Kerberos{}) {
		return true
	}
	module, _ := clientSection(env.jaasFile()) // The file may be meant for other programs.
	return module != nil
}

// Login combines the properties with the KafkaClient section of the JAAS file, which applies only
// if they have neither a module nor a keytab.
func (k Kerberos) Login(env Environment) (login config.KerberosLogin, err error) {
	if k.Module == nil && k.Keytab == "" {
		if k.Module, err = clientSection(env.jaasFile()); err != nil {
			return login, err
		}
	}
	module := config.LoginModule{Class: krb5Module}
	add := func(name, value string) {
		if value != "" {
			module.Options = append(module.Options, config.Entry{Name: name, Value: value})
		}
	}
	if k.Module != nil {
		module.Options = slices.Clone(k.Module.Options)
	} else {
		add("useTicketCache", "true")
	}
	add("principal", k.Principal)
	if k.Keytab != "" {
		if module.Option("principal") == "" {
			return login, errors.New("a keytab requires a principal: set " + KerberosPrincipal)
		}
		add("useKeyTab", "true")
		add("keyTab", k.Keytab)
		add("useTicketCache", "false")
		module.Options = slices.DeleteFunc(module.Options,
			func(option config.Entry) bool { return option.Name == "ticketCache" })
	}
	service := cmp.Or(k.Service, module.Option("serviceName"), serviceDefault)
	login, err = config.ParseKerberosLogin(module,
		func(name string) string { return map[string]string{KerberosService: service}[name] })
	login.ConfigFile = javaProperties(env.Getenv)["java.security.krb5.conf"]
	return login, err
}

// Client returns the Kerberos client for the Login. It does not use the network.
func (k Kerberos) Client(env Environment) (*kerberos.Client, error) {
	login, err := k.Login(env)
	if err != nil {
		return nil, err
	}
	return kerberos.NewClientWith(login, env.Open)
}

func (env Environment) jaasFile() config.JAASFile {
	return ReadJAASFile(env.Getenv, func(path string) (string, error) {
		file, err := env.Open(path)
		if err != nil {
			return "", err
		}
		defer file.Close()
		raw, err := io.ReadAll(io.LimitReader(file, jaasBytesMax))
		if err != nil {
			return "", err
		}
		return config.DecodeText(raw)
	})
}

// clientSection returns the Krb5LoginModule of the file's KafkaClient section, or nil.
func clientSection(file config.JAASFile) (*config.LoginModule, error) {
	if file.Err != nil {
		return nil, fmt.Errorf("JAAS file: %w", file.Err)
	}
	section, err := config.JAASSection(file.Text, "KafkaClient")
	var modules []config.LoginModule
	if err == nil {
		modules, err = config.ParseJAAS(section)
	}
	if err != nil {
		return nil, fmt.Errorf("JAAS file %s: %w", file.Name, err)
	}
	i := slices.IndexFunc(modules, func(m config.LoginModule) bool { return m.Class == krb5Module })
	if i < 0 {
		return nil, nil
	}
	options := modules[i].Options
	for j := range options {
		options[j].Value, err = config.ExpandProperties(options[j].Value, file.Properties)
		if err != nil {
			return nil, fmt.Errorf("JAAS file %s: %w", file.Name, err)
		}
	}
	return &modules[i], nil
}
