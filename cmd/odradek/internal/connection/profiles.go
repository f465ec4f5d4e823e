package connection

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

// ProfilesCommand returns `odradek profiles`.
func ProfilesCommand(c *cli.Console) *cobra.Command {
	return cli.Group(&cobra.Command{
		Use:   "profiles",
		Short: "Save connection settings under a name",
		Long: `Save the address and security settings of a cluster under a name. Commands use the profile
in --profile or $ODRADEK_PROFILE, or else the current one. A command that gets its address from
another flag or variable uses nothing from the current profile.

Profiles are client properties files in odradek/profiles under $XDG_CONFIG_HOME or ~/.config.
A relative path in one is relative to that directory. The console and the connect commands also
use a profile's Connect worker. These properties are Odradek's own, and "odradek profiles create"
writes them:

  odradek.password.file            --password-file
  odradek.connect.url              --connect-url
  odradek.connect.ca.file          --connect-tls-ca
  odradek.connect.user             --connect-user
  odradek.connect.password.file    --connect-password-file
  odradek.registry.user            --registry-user
  odradek.registry.password.file   --registry-password-file
  odradek.registry.token.file      --registry-token-file`,
		Example: cli.Examples(
			"odradek profiles create prod -b kafka1:9093 --tls-ca ca.pem --user alice",
			"odradek topics list --profile prod",
			"odradek profiles use prod",
		),
	}, createCommand(c), listCommand(c), showCommand(c), useCommand(c), deleteCommand(c))
}

func listCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List the profiles",
		Long: "List the profiles.\n\n" +
			"Piped output is tab-separated: profile, current, bootstrap, protocol.",
		Example: "odradek profiles list",
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(*cobra.Command, []string) error {
		profiles := openProfileStore(c.Getenv)
		names, err := profiles.Names()
		if err != nil {
			return err
		}
		current, err := profiles.Current()
		failures := []error{err}
		rows := &cli.Table{Columns: []string{"profile", "current", "bootstrap", "protocol"},
			Empty: "no profiles; create one with `odradek profiles create NAME --bootstrap HOST:PORT`"}
		for _, name := range names {
			if p, err := readProfile(profiles, name); err != nil {
				failures = append(failures, err)
				rows.Add(name, name == current, nil, nil)
			} else {
				values := p.Public()
				rows.Add(name, name == current, values["bootstrap.servers"], values["security.protocol"])
			}
		}
		if slices.Contains(names, current) {
			noteOverrides(c, current)
		}
		return errors.Join(append(failures, c.Print(rows, *asJSON))...)
	}
	return command
}

// noteOverrides reports the environment variables that take precedence over the current profile.
func noteOverrides(c *cli.Console, current string) {
	for _, variable := range append([]string{cli.ProfileVariable},
		clusterVariables...) {
		if value := c.Getenv(variable); value != "" &&
			(variable != cli.ProfileVariable || value != current) {
			fmt.Fprintf(c.Err, "warning: $%[1]s overrides the current profile; run `unset %[1]s`\n",
				variable)
		}
	}
}

func showCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "show [NAME] [flags]",
		Short: "Show the settings of a profile, without secrets",
		Long: `Show the settings of a profile, without secrets. The default is the profile that a command
without connection flags would use.

Piped output is tab-separated: setting, value.`,
		Example: cli.Examples("odradek profiles show", "odradek profiles show prod --json"),
		Args:    cli.Args(0, 1, "a profile"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(_ *cobra.Command, args []string) (err error) {
		var p profile
		if len(args) > 0 {
			p, err = readProfile(openProfileStore(c.Getenv), args[0])
		} else {
			p, err = defaultProfile(c, clusterVariables)
		}
		if err != nil {
			return err
		} else if p.Name == "" {
			noteOverrides(c, "")
			return &cli.Error{Message: "no profile is in use",
				Hint: "name one of those that `odradek profiles list` shows"}
		}
		rows, values := &cli.Table{Columns: []string{"setting", "value"}}, p.Public()
		rows.Add("profile", p.Name)
		rows.Add("file", p.Path)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			rows.Add(key, values[key])
		}
		return c.Print(rows, *asJSON)
	}
	return command
}
