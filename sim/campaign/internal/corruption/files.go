package corruption

import (
	"fmt"
	"slices"
	"strings"

	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/metadatalog"
	"odradek/sim/chance"
)

// Files are edited by hand, come back from old copies, or were written by a later version. In some
// runs of a single node somebody does one thing of that kind to the directory that a stop in good
// order has left. The broker has to do without the file, or to say which one keeps it from
// starting. Then everything is put back as it was, and the last look at the run finds all of it.
// What can be made anew from other files is not even put back.

const (
	// damagedOneIn is how many runs there are for each in which files are damaged.
	damagedOneIn = 6
	// damagesTried is how many things are done in such a run.
	damagesTried = 8
)

// damage is something that is done to the files of a broker that is down.
type damage struct {
	what string
	do   func(n *harness.Node)
	// names is what the broker must tell of when it refuses to start.
	names string
	// refuse is set when it must refuse, mend when it must start, and need nothing to be put back.
	refuse, mend bool
}

// CorruptFiles damages files, one after the other.
func CorruptFiles(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "damaged files")
	if r.Shape.Nodes > 1 || r.Shape.BitRot || !r.Shape.IsMixed() || !draw.OneIn(damagedOneIn) {
		return
	}
	n := r.Cluster.Brokers[0]
	for range damagesTried {
		r.Await("the broker serves again", harness.StepTimeout, func() bool {
			return n.Up() && n.Serves()
		})
		if r.World.Failure() != nil {
			return
		}
		before, copied, ends := n.Incarnations(), map[string][]byte(nil), ends(r)
		var one damage
		if draw.OneIn(2) {
			n.Kill()
			copied = n.CopyFiles()
			one = anyDamage(copied, &draw)
		} else {
			n.Stop()
			n.AwaitDown()
			copied = n.CopyFiles()
			all := slices.Concat(damagedTexts(), damagedMetadata(n), shortened(copied, &draw))
			one = all[draw.Below(uint64(len(all)))]
		}
		one.do(n)
		r.Await("the broker serves, or refuses to", harness.StepTimeout, func() bool {
			return n.Incarnations() > before+1 || n.Up() && n.Serves()
		})
		if wrong := one.judge(n.Incarnations() == before+1, n.LastWord()); wrong != "" {
			n.Fail("%s: %s", one.what, wrong)
		}
		if wrong := fallsBehind(r, ends); wrong != "" {
			n.Fail("%s: %s", one.what, wrong)
		}
		if one.mend {
			continue
		}
		n.Kill()
		n.RestoreFiles(copied)
		n.StartsAtHeal = n.Incarnations()
	}
	r.Await("the broker serves again", harness.StepTimeout, func() bool {
		return n.Up() && n.Serves()
	})
}

// judge says what is wrong with how the broker takes the damage, or "".
func (d *damage) judge(serves bool, lastWord error) string {
	switch {
	case serves && d.refuse:
		return "the node started, want a startup error"
	case !serves && d.mend:
		return fmt.Sprintf("the node failed to start: %v", lastWord)
	case !serves && !strings.Contains(fmt.Sprint(lastWord), d.names):
		return fmt.Sprintf("the startup error does not name the cause: %v", lastWord)
	}
	return ""
}

// damagedTexts are mistakes in the files that have lines of text.
func damagedTexts() []damage {
	edit := func(name, what string, refuse bool, change func(text string) string) damage {
		return damage{what: what + " in " + name, names: name, refuse: refuse, do: func(n *harness.Node) {
			text, _ := n.Disk().Contents(name)
			n.Disk().Put(name, []byte(change(string(text))))
		}}
	}
	const identity = "meta.properties"
	without := func(key string) func(string) string {
		return func(text string) string { return strings.ReplaceAll(text, key+"=", "#") }
	}
	all := []damage{
		edit(identity, "nothing", true, func(string) string { return "" }),
		edit(identity, "too much", true, func(t string) string { return t + strings.Repeat("#", 1<<17) }),
		edit(identity, "another version", true, without("version")),
		edit(identity, "no cluster", true, without("cluster.id")),
		edit(identity, "no node", true, without("node.id")),
		edit(identity, "another node", true, func(t string) string { return t + "\nnode.id=77\n" }),
		edit(identity, "an escape", true, func(t string) string { return t + "\n" + `a=\u12` + "\n" }),
		{what: "no " + identity, names: identity, refuse: true,
			do: func(n *harness.Node) { n.Disk().RemoveAll(identity) }},
		{what: "no metadata log", names: "metadata", refuse: true,
			do: func(n *harness.Node) { n.Disk().RemoveAll(metadatalog.Dir) }},
	}
	for _, name := range []string{"recovery-point-offset-checkpoint", "log-start-offset-checkpoint",
		"cleaner-offset-checkpoint", ".kafka_cleanshutdown", "odradek.log-states"} {
		all = append(all,
			edit(name, "another version", false, func(t string) string { return "1" + t }),
			edit(name, "a line too many", false, func(t string) string { return t + "what is this\n" }),
			edit(name, "half of it", false, func(t string) string { return t[:len(t)/2] }))
	}
	return all
}

// madeAnew are the ends of the names of files that the log tells everything about.
var madeAnew = []string{".index", ".timeindex", ".snapshot", "leader-epoch-checkpoint"}

// shortened are files that can be made anew, and of which half is lost.
func shortened(files map[string][]byte, draw *chance.Stream) (all []damage) {
	var names []string
	for name, content := range files {
		if len(content) > 0 && strings.Contains(name, "/") && slices.ContainsFunc(madeAnew,
			func(end string) bool { return strings.HasSuffix(name, end) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for range min(len(names), damagesTried) {
		name := names[draw.Below(uint64(len(names)))]
		all = append(all, damage{what: "half of " + name, mend: true, do: func(n *harness.Node) {
			n.Disk().Put(name, files[name][:len(files[name])/2])
		}})
	}
	return all
}
