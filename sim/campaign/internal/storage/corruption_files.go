package storage

import (
	"fmt"
	"slices"
	"strings"

	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// The code in corruption_*.go contains the scenarios that corrupt a node's disk: bit flips,
// truncated or missing files, invalid metadata records and appends by another program.
//
// A cluster must repair the corruption from another replica. A single node must recover or report
// it, and must not lose records silently. See docs/internals/integrity.md.

// Files get edited by hand, restored from backups or written by newer versions. This scenario
// modifies a file in such a way after a clean shutdown. The broker must either start regardless or
// name the file in its startup error. The test then restores the files, unless the broker can
// rebuild them, and the final scan must find all data.

// corruptionsPerRun is the number of corruptions in a run.
const corruptionsPerRun = 8

// fileFault is a modification to the files of a stopped broker.
type fileFault struct {
	description string
	do          func(n *harness.Node)
	// errorText is the text that the startup error must contain.
	errorText string
	// mustFail is set if startup must fail. recovers is set if startup must succeed even though the
	// file is not restored.
	mustFail, recovers bool
}

// CorruptFiles corrupts files one at a time.
func CorruptFiles(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "damaged files")
	n := r.Cluster.Brokers[0]
	for range corruptionsPerRun {
		n.AwaitServing(0)
		if r.World.Failure() != nil {
			return
		}
		before, copied, ends := n.Incarnations(), map[string][]byte(nil), durableEndOffsets(r)
		var one fileFault
		if draw.OneIn(2) {
			n.Kill()
			copied = n.CopyFiles()
			one = anyFileFault(copied, &draw)
		} else {
			n.Stop()
			n.AwaitDown()
			copied = n.CopyFiles()
			all := slices.Concat(textFileFaults(), invalidMetadata(n), truncationFaults(copied, &draw))
			one = all[draw.Below(uint64(len(all)))]
		}
		n.Inject(fault.DiskBitRot, one.description, func() { one.do(n) })
		r.Await("the broker serves, or refuses to", harness.StepTimeout, func() bool {
			return n.Incarnations() > before+1 || n.Up() && n.Serves()
		})
		if problem := one.check(n.Incarnations() == before+1, n.LastWord()); problem != "" {
			n.Fail("%s: %s", one.description, problem)
		}
		if problem := findSilentLoss(r, ends); problem != "" {
			n.Fail("%s: %s", one.description, problem)
		}
		if one.recovers {
			continue
		}
		n.Kill()
		r.Maintain(func() { n.RestoreFiles(copied) })
		n.StartsAtHeal = n.Incarnations()
	}
	n.AwaitServing(0)
}

// check describes how the broker mishandled the fault, or returns "".
func (f *fileFault) check(serves bool, exitErr error) string {
	switch {
	case serves && f.mustFail:
		return "the node started, want a startup error"
	case !serves && f.recovers:
		return fmt.Sprintf("the node failed to start: %v", exitErr)
	case !serves && !strings.Contains(fmt.Sprint(exitErr), f.errorText):
		return fmt.Sprintf("the startup error does not name the cause: %v", exitErr)
	}
	return ""
}

// textFileFaults lists corruptions of text files.
func textFileFaults() []fileFault {
	edit := func(name, what string, mustFail bool, change func(text string) string) fileFault {
		return fileFault{description: what + " in " + name, errorText: name, mustFail: mustFail,
			do: func(n *harness.Node) {
				text, _ := n.Disk().Contents(name)
				n.Disk().Put(name, []byte(change(string(text))))
			}}
	}
	const identity = "meta.properties"
	without := func(key string) func(string) string {
		return func(text string) string { return strings.ReplaceAll(text, key+"=", "#") }
	}
	all := []fileFault{
		edit(identity, "nothing", true, func(string) string { return "" }),
		edit(identity, "excess data",
			true, func(t string) string { return t + strings.Repeat("#", 1<<17) }),
		edit(identity, "another version", true, without("version")),
		edit(identity, "no cluster ID", true, without("cluster.id")),
		edit(identity, "no node ID", true, without("node.id")),
		edit(identity, "a wrong node ID", true, func(t string) string { return t + "\nnode.id=77\n" }),
		edit(identity, "an escape", true, func(t string) string { return t + "\n" + `a=\u12` + "\n" }),
		{description: "no " + identity, errorText: identity, mustFail: true,
			do: func(n *harness.Node) { n.Disk().RemoveAll(identity) }},
		{description: "no metadata log", errorText: "metadata", mustFail: true,
			do: func(n *harness.Node) { n.Disk().RemoveAll(harness.MetadataDir) }},
	}
	for _, name := range []string{"recovery-point-offset-checkpoint", "log-start-offset-checkpoint",
		"cleaner-offset-checkpoint", ".kafka_cleanshutdown", "odradek.log-states"} {
		all = append(all,
			edit(name, "another version", false, func(t string) string { return "1" + t }),
			edit(name, "an extra line", false, func(t string) string { return t + "what is this\n" }),
			edit(name, "truncation", false, func(t string) string { return t[:len(t)/2] }))
	}
	return all
}

// rebuildable lists the suffixes of files that can be rebuilt from the log.
var rebuildable = []string{".index", ".timeindex", ".snapshot", "leader-epoch-checkpoint"}

// truncationFaults lists corruptions that halve a rebuildable file.
func truncationFaults(files map[string][]byte, draw *chance.Stream) (all []fileFault) {
	var names []string
	for name, content := range files {
		if len(content) > 0 && strings.Contains(name, "/") && slices.ContainsFunc(rebuildable,
			func(end string) bool { return strings.HasSuffix(name, end) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for range min(len(names), corruptionsPerRun) {
		name := names[draw.Below(uint64(len(names)))]
		all = append(all, fileFault{description: "half of " + name, recovers: true,
			do: func(n *harness.Node) {
				n.Disk().Put(name, files[name][:len(files[name])/2])
			}})
	}
	return all
}
