package jepsen

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/jepsen/testserver"
)

// managedSettings place a Kafka node in the test's cluster and directory.
var managedSettings = []string{"log.dir", "log.dirs", "metadata.log.dir", "node.id", "broker.id",
	"process.roles", "listeners", "advertised.listeners", "controller.listener.names",
	"controller.quorum.voters", "controller.quorum.bootstrap.servers", "zookeeper.connect"}

// checkBinary applies the default of --binary, or rejects the flags that cannot work with it.
func (o *killOptions) checkBinary() (err error) {
	if !o.External {
		o.Binary, err = os.Executable()
		return err
	}
	distribution, err := testserver.FindKafka(o.Binary)
	switch {
	case err != nil:
		return cli.Usagef("--binary: %v; name a program, or an unpacked Kafka distribution", err)
	case distribution == nil:
		return nil
	case o.UpgradeFrom != "":
		return cli.Usagef("--upgrade-from requires that --binary is an Odradek build")
	}
	for pair := range slices.Chunk(o.Settings, 2) {
		if name := strings.TrimPrefix(pair[0], "--"); slices.Contains(managedSettings, name) {
			return cli.Usagef("--set: the test chooses %s for each Apache Kafka node", name)
		}
	}
	return nil
}

// checkHistory validates --history.
func (o *killOptions) checkHistory(given bool) error {
	if given && o.history == "" {
		return cli.Usagef("--history requires a file")
	}
	if o.history != "" && o.Dir != "" {
		dir, dirErr := os.Stat(o.Dir)
		parent, parentErr := os.Stat(filepath.Dir(o.history))
		if dirErr == nil && parentErr == nil && os.SameFile(dir, parent) {
			return cli.Usagef("--history must be outside --dir, which a run that passes deletes")
		}
	}
	programs := []cli.OutputFile{
		{Flag: "--binary", Path: o.Binary},
		{Flag: "--upgrade-from", Path: o.UpgradeFrom},
	}
	return cli.CheckOutputs(programs, cli.OutputFile{Flag: "--history", Path: o.history})
}
