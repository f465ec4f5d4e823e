package connection

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/safety"
)

func createCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "create NAME [flags]",
		Short: "Create or replace a profile",
		Long: `Save the connection flags as a profile. This does not connect, or make the profile current.

The profile stores the absolute paths of certificate and password files. It copies the connection
settings of --command-config, including any secrets. Without a password, each command reads
$ODRADEK_PASSWORD or prompts.`,
		Example: cli.Examples(
			"odradek profiles create local -b 127.0.0.1:9092 --connect-url 127.0.0.1:8083",
			"odradek profiles create prod -b kafka1:9093 --tls --user alice --password-file alice.txt",
			"odradek profiles create prod --command-config client.properties --replace",
		),
		Args: cli.Args(1, 1, "a name for the profile"),
	}
	draft, guard := newProfileDraft(command.Flags()), safety.New(command, c)
	replace := command.Flags().Bool("replace", false, "replace all settings of an existing profile")
	command.RunE = func(command *cobra.Command, args []string) error {
		profiles, name := openProfileStore(c.Getenv), args[0]
		path, err := profiles.Path(name)
		if err != nil {
			return err
		}
		values, err := draft.Properties(command.Context(), c)
		if err != nil {
			return err
		}
		_, err = profiles.Find(name)
		exists, impact := err == nil, safety.Impact{Target: path}
		if exists && !*replace {
			return &cli.Error{Message: "create profile " + name + ": it already exists",
				Hint: "pass --replace to replace all of its settings"}
		} else if exists {
			impact.Effects = []string{"replace all settings of " + describeProfile(profiles, name)}
		}
		if approved, err := guard.Approve(command.Context(), impact); !approved {
			return err
		}
		if err := profiles.Save(name, values, exists); err != nil {
			return err
		}
		note := fmt.Sprintf("select it with --profile %[1]s or `odradek profiles use %[1]s`", name)
		if current, err := profiles.Current(); err == nil && current == name {
			note = "it is the current profile"
		}
		fmt.Fprintf(c.Err, "saved %s; %s\n", describeProfile(profiles, name), note)
		return nil
	}
	return command
}

func useCommand(c *cli.Console) *cobra.Command {
	return &cobra.Command{
		Use:   "use NAME [flags]",
		Short: "Make a profile current",
		Long: `Make a profile current in all of your shells and scripts. To select one for a single shell,
set $ODRADEK_PROFILE instead. The name "none" selects no profile.`,
		Example: cli.Examples("odradek profiles use prod", "odradek profiles use none"),
		Args:    cli.Args(1, 1, "a profile, or none"),
		RunE: func(_ *cobra.Command, args []string) error {
			profiles, name, subject := openProfileStore(c.Getenv), args[0], "no profile"
			if name != noProfile {
				if _, err := readProfile(profiles, name); err != nil {
					return err
				}
				subject = describeProfile(profiles, name)
			}
			if err := profiles.SetCurrent(name); err != nil {
				return err
			}
			fmt.Fprintln(c.Err, subject, "is now current")
			noteOverrides(c, name)
			return nil
		},
	}
}

func deleteCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "delete NAME [flags]",
		Short: "Delete a profile",
		Long: `Delete a profile, but not the files that it refers to. If it is current, commands that
would use it fail until you select another, so that they cannot reach the wrong cluster.`,
		Example: "odradek profiles delete staging",
		Args:    cli.Args(1, 1, "a profile"),
	}
	guard := safety.New(command, c)
	command.RunE = func(command *cobra.Command, args []string) error {
		profiles, name := openProfileStore(c.Getenv), args[0]
		path, err := profiles.Find(name)
		if err != nil {
			return err
		}
		impact := safety.Impact{Target: path,
			Effects: []string{"delete " + describeProfile(profiles, name)}}
		if approved, err := guard.Approve(command.Context(), impact); !approved {
			return err
		}
		if err := os.Remove(path); err != nil {
			return clierr.Wrap("delete profile "+name, err)
		}
		fmt.Fprintln(c.Err, "deleted profile", name)
		if current, err := profiles.Current(); err == nil && current == name {
			fmt.Fprintln(c.Err, "it was current: run `odradek profiles use NAME` or "+
				"`odradek profiles use none`")
		}
		return nil
	}
	return command
}

// describeProfile names a profile and its address. A broken profile can be replaced and deleted
// too.
func describeProfile(profiles profileStore, name string) string {
	p, err := readProfile(profiles, name)
	if err != nil {
		return "profile " + name + " (unreadable)"
	}
	return "profile " + name + " (" + p.Public()["bootstrap.servers"] + ")"
}
