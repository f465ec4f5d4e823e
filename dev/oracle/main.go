package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/jepsen/oracle"

	"github.com/spf13/cobra"
)

func main() {
	root := &cobra.Command{
		Use:           "oracle",
		Short:         "compare a broker's responses with Apache Kafka's",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(recordCommand(), compareCommand(), playCommand(), judgeCommand(),
		settingsCommand())
	if err := root.Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "oracle:", err)
		os.Exit(1)
	}
}

// target holds the flags shared by the commands that connect to a broker.
type target struct {
	bootstrap   string
	controllers []string
	tag         string
	secure      bool
	tiered      bool
}

func (t *target) flags(command *cobra.Command) {
	command.Flags().StringVar(&t.bootstrap, "bootstrap", "127.0.0.1:9092", "the broker's host:port")
	command.Flags().StringSliceVar(&t.controllers, "controllers", nil,
		"controller listeners (host:port) of a three-node cluster; selects the cluster scripts")
	command.Flags().BoolVar(&t.secure, "secure", false,
		"run the scripts for a broker with SASL and an authorizer")
	command.Flags().BoolVar(&t.tiered, "tiered", false,
		"run the scripts for a broker with tiered storage")
	command.Flags().StringVar(&t.tag, "tag", "",
		"text added to topic names, to rerun the scripts on the same broker")
}

// transport returns a transport to the broker or cluster.
func (t *target) transport() oracle.Transport {
	if len(t.controllers) > 0 {
		return clusterTransport{tcpTransport{t.bootstrap}, t.controllers}
	}
	return tcpTransport{t.bootstrap}
}

// play runs the named scripts in order. Without names, it runs the scripts that --controllers,
// --secure or --tiered selects, and otherwise all single-broker scripts.
func (t *target) play(names []string, each func(name, transcript string) error) error {
	if len(names) == 0 && len(t.controllers) > 0 {
		names = oracle.ClusterNames()
	}
	if len(names) == 0 && t.secure {
		names = oracle.SecureNames()
	}
	if len(names) == 0 && t.tiered {
		names = oracle.TieredNames()
	}
	return eachScript(names, func(script oracle.Script) error {
		transcript, err := oracle.RunAgain(script, t.tag, t.transport())
		if err != nil {
			return fmt.Errorf("%w\nafter:\n%s", err, transcript)
		}
		return each(script.Name, transcript)
	})
}

// eachScript loads the named scripts and calls use for each in order. Without names, it loads all
// single-broker scripts.
func eachScript(names []string, use func(oracle.Script) error) error {
	if len(names) == 0 {
		names = oracle.Names()
	}
	for _, name := range names {
		script, err := oracle.Load(name)
		if err == nil {
			err = use(script)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func recordCommand() *cobra.Command {
	var from target
	var dir string
	command := &cobra.Command{
		Use:   "record [script...]",
		Short: "write the transcripts of a fresh Apache Kafka into the repository",
		RunE: func(command *cobra.Command, names []string) error {
			return from.play(names, func(name, transcript string) error {
				path := filepath.Join(dir, name+".txt")
				fmt.Fprintln(command.OutOrStdout(), "writing", path)
				return os.WriteFile(path, []byte(transcript), 0o644)
			})
		},
	}
	from.flags(command)
	command.Flags().StringVar(&dir, "dir", filepath.FromSlash("jepsen/oracle/testdata/kafka"),
		"output directory for transcripts")
	return command
}

func compareCommand() *cobra.Command {
	var to target
	command := &cobra.Command{
		Use:   "compare [script...]",
		Short: "print undocumented differences from Kafka's responses",
		RunE: func(command *cobra.Command, names []string) error {
			var unlisted int
			comparison, err := oracle.NewComparison()
			if err != nil {
				return err
			}
			err = to.play(names, func(name, transcript string) error {
				differences, err := comparison.Add(name, transcript)
				for _, d := range differences {
					fmt.Fprint(command.OutOrStdout(), d)
				}
				unlisted += len(differences)
				return err
			})
			if err != nil {
				return err
			}
			stale := comparison.Stale()
			for _, entry := range stale {
				fmt.Fprintln(command.OutOrStdout(), "listed, but not seen:", entry)
			}
			if unlisted+len(stale) > 0 {
				return fmt.Errorf("%d exchanges differ, %d listed differences are stale", unlisted, len(stale))
			}
			return nil
		},
	}
	to.flags(command)
	return command
}

func playCommand() *cobra.Command {
	var at target
	var file string
	command := &cobra.Command{
		Use:   "play [script...]",
		Short: "print the transcripts of a broker",
		RunE: func(command *cobra.Command, names []string) error {
			if file != "" {
				return playFile(command, at, file)
			}
			return at.play(names, func(_, transcript string) error {
				_, err := fmt.Fprint(command.OutOrStdout(), transcript)
				return err
			})
		},
	}
	at.flags(command)
	command.Flags().StringVar(&file, "file", "", "play a script from this file instead")
	return command
}

// playFile plays a script that is not in the repository yet.
func playFile(command *cobra.Command, at target, file string) error {
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	script, err := oracle.Parse(strings.TrimSuffix(filepath.Base(file), ".txt"), string(source))
	if err != nil {
		return err
	}
	transcript, err := oracle.RunAgain(script, at.tag, at.transport())
	_, printErr := fmt.Fprint(command.OutOrStdout(), transcript)
	return errors.Join(err, printErr)
}

func settingsCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "settings",
		Short: "print the broker settings under which the transcripts were recorded",
		Args:  cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			_, err := fmt.Fprint(command.OutOrStdout(), oracle.Settings)
			return err
		},
	}
}
