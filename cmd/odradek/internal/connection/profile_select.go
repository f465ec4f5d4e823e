package connection

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// A profile applies as a whole or not at all. An address from another source never receives its
// credentials, and its address never receives those of another properties file.

// clusterVariables are the environment variables that select a cluster without a profile.
var clusterVariables = []string{cli.BootstrapVariable, cli.CommandConfigVariable}

// CredentialVariables are the environment variables that can supply credentials for a cluster.
var CredentialVariables = []string{cli.ProfileVariable, cli.CommandConfigVariable, cli.UserVariable,
	cli.PasswordVariable}

// ProfileFlag is --profile. The zero value is a flag that was not given.
type ProfileFlag struct {
	name *string
}

// Add registers the flag.
func (f *ProfileFlag) Add(flags *pflag.FlagSet) {
	flags.Var(f, "profile", "connection profile `NAME`, or none\n(default $"+cli.ProfileVariable+
		", or the current profile)")
}

// Set implements pflag.Value.
func (f *ProfileFlag) Set(name string) error {
	f.name = &name
	return nil
}

// String implements pflag.Value.
func (f *ProfileFlag) String() string { return *cmp.Or(f.name, new("")) }

// Type implements pflag.Value.
func (f *ProfileFlag) Type() string { return "string" }

// choose returns the profile to use, if any. addressed means that other flags select the server.
// rivals are the environment variables that can select it.
func (f *ProfileFlag) choose(c *cli.Console, addressed bool, rivals []string) (profile, error) {
	if f.name == nil && !addressed {
		return defaultProfile(c, rivals)
	} else if f.name == nil || *f.name == noProfile {
		return profile{}, nil
	}
	return readProfile(openProfileStore(c.Getenv), *f.name)
}

// defaultProfile returns the profile, if any, of a command without connection flags. rivals are the
// environment variables that take precedence over the current profile.
func defaultProfile(c *cli.Console, rivals []string) (p profile, err error) {
	profiles, name := openProfileStore(c.Getenv), c.Getenv(cli.ProfileVariable)
	rival := slices.IndexFunc(rivals, func(variable string) bool { return c.Getenv(variable) != "" })
	hint := "change or unset $" + cli.ProfileVariable
	switch {
	case name == noProfile, name == "" && rival >= 0:
		return p, nil
	case rival >= 0:
		return p, cli.Usagef("$%s and $%s are both set, and may select different clusters; "+
			"unset one of them", cli.ProfileVariable, rivals[rival])
	case name == "":
		if name, err = profiles.Current(); err != nil || name == noProfile {
			return p, err
		}
		hint = "run `odradek profiles use NAME` or `odradek profiles use none`"
	}
	if p, err = readProfile(profiles, name); errors.Is(err, fs.ErrNotExist) {
		err = &cli.Error{Message: err.Error(), Hint: hint}
	}
	return p, err
}

// settings calls readSettings until it has read a file, which can be a pipe.
func (k *Connector) settings() (values map[string]string, path string, err error) {
	if k.path == "" {
		if values, path, err = k.readSettings(); err != nil {
			return nil, "", err
		}
		k.File, k.path = values, path
	}
	return k.File, k.path, nil
}

// readSettings returns the properties of the profile or, without one, of --command-config. It
// returns nil if there is neither.
func (k *Connector) readSettings() (values map[string]string, path string, err error) {
	// An empty flag, as from an unset shell variable, must not select the current profile.
	addressed := k.explicitBootstrap()+k.flags.propertiesFile != "" ||
		k.flagSet != nil && (k.flagSet.Changed("bootstrap") || k.flagSet.Changed("command-config"))
	k.profile, err = k.profileFlag.choose(k.Console, addressed, clusterVariables)
	path = cmp.Or(k.flags.propertiesFile, k.Console.Getenv(cli.CommandConfigVariable))
	switch {
	case err != nil:
	case k.profile.Name != "" && k.flags.propertiesFile != "":
		err = cli.Usagef("--profile and --command-config both supply credentials; pass only one")
	case k.profile.Name != "":
		values, path = k.profile.values, k.profile.Path
	case path != "":
		values, err = readProperties(path)
	}
	return values, path, err
}

// checkDestination rejects an address that the user of a profile cannot have meant. own is
// bootstrap.servers from the profile or the properties file.
func (k *Connector) checkDestination(own string) error {
	explicit := k.explicitBootstrap()
	if k.profile.Name == "" {
		if explicit+own+k.Console.Getenv(cli.BootstrapVariable) != "" {
			return nil
		}
		skipped, err := k.profileFlag.choose(k.Console, false, nil)
		if skipped.Name != "" {
			err = cli.Usagef("no address is given, and profile %s does not apply with --bootstrap, "+
				"--command-config or $%s; pass --bootstrap HOST:PORT", skipped.Name, cli.CommandConfigVariable)
		}
		return err
	}
	allowed, err := parseSeeds(own, true)
	if err != nil || explicit == "" {
		return k.profile.broken(err)
	}
	seeds, err := parseSeeds(explicit, true)
	for _, seed := range seeds {
		if !slices.Contains(allowed, seed) {
			return cli.Usagef("profile %s is for %s, not %s; to send its credentials there, "+
				"replace --profile with --command-config %s",
				k.profile.Name, own, seed, cli.Quote(k.profile.Path))
		}
	}
	return err
}

// ErrNoWorker is the cause of the error for a profile without a worker.
var ErrNoWorker = errors.New("the profile has no Connect worker")

// Resolve selects the worker of a REST command from the flags, a profile, the environment or the
// default. urlGiven reports whether --url was passed, even with an empty value.
func (f *WorkerFlags) Resolve(c *cli.Console, urlGiven bool) error {
	rivals := append([]string{cli.ConnectURLVariable}, clusterVariables...)
	p, err := f.Profile.choose(c, urlGiven, rivals)
	// Any local user can listen on the default address, so it gets no Kafka password unasked.
	if p.Name+f.URL+c.Getenv(cli.ConnectURLVariable) != "" {
		f.cluster = &Connector{Console: c, profileFlag: ProfileFlag{new(cmp.Or(p.Name, noProfile))}}
	}
	switch own := p.values[connectURLKey]; {
	case err != nil:
		return err
	case p.Name == "":
		f.URL = cmp.Or(f.URL, c.Getenv(cli.ConnectURLVariable), WorkerDefault)
	case own == "" && f.URL == "":
		return &cli.Error{Message: "profile " + p.Name + " has no Connect worker",
			Hint: "pass --url, or add " + connectURLKey + "=URL to " + p.Path, Cause: ErrNoWorker}
	case own != "" && f.URL != "" && f.URL != own:
		return cli.Usagef("profile %s is for the worker at %s; omit --profile or --url", p.Name, own)
	}
	f.adopt(p)
	return nil
}

// DefaultWorker makes f select the profile's worker, unless it selects another. Call Load first.
// The worker gets k's credentials if it asks for those of a Kafka user.
func (k *Connector) DefaultWorker(f *WorkerFlags) {
	f.cluster = k
	f.adopt(k.profile)
}

func (f *WorkerFlags) adopt(p profile) {
	own := p.values[connectURLKey]
	if own == "" || f.URL != "" && f.URL != own {
		return
	}
	f.adopted, f.URL, f.CA = p, own, cmp.Or(f.CA, p.values[connectCAKey])
	if user := p.values[connectUserKey]; f.User == "" || f.User == user {
		f.User, f.PasswordFile = user, cmp.Or(f.PasswordFile, p.values[connectPasswordFileKey])
	}
}
