package campaign

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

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
	do   func(n *node)
	// names is what the broker must tell of when it refuses to start.
	names string
	// refuse is set when it must refuse, mend when it must start, and need nothing to be put back.
	refuse, mend bool
}

// damageFiles damages files, one after the other.
func (r *Run) damageFiles() {
	draw := chance.New(r.shape.seed, "damaged files")
	if r.shape.nodes > 1 || r.shape.bitRot || !r.shape.mixed() || !draw.OneIn(damagedOneIn) {
		return
	}
	n := r.cluster.nodes[0]
	for range damagesTried {
		r.await("the broker serves again", endPatience, func() bool { return n.Up() && n.Serves() })
		if r.world.Failure() != nil {
			return
		}
		before, copied, ends := n.Incarnations(), map[string][]byte(nil), r.ends()
		var one damage
		if draw.OneIn(2) {
			n.Kill()
			copied = n.copyFiles()
			one = anyDamage(copied, &draw)
		} else {
			n.Stop()
			r.await("the broker stops", endPatience, func() bool { return !n.Up() })
			copied = n.copyFiles()
			all := slices.Concat(damagedTexts(), n.damagedMetadata(), shortened(copied, &draw))
			one = all[draw.Below(uint64(len(all)))]
		}
		one.do(n)
		r.await("the broker serves, or refuses to", endPatience, func() bool {
			return n.Incarnations() > before+1 || n.Up() && n.Serves()
		})
		if wrong := one.judge(n.Incarnations() == before+1, n.LastWord()); wrong != "" {
			n.fail("%s: %s", one.what, wrong)
		}
		if wrong := r.fallsBehind(ends); wrong != "" {
			n.fail("%s: %s", one.what, wrong)
		}
		if one.mend {
			continue
		}
		n.Kill()
		n.restoreFiles(copied)
		n.startsAtCalm = n.Incarnations()
	}
	r.await("the broker serves again", endPatience, func() bool { return n.Up() && n.Serves() })
}

// judge says what is wrong with how the broker takes the damage, or "".
func (d *damage) judge(serves bool, lastWord error) string {
	switch {
	case serves && d.refuse:
		return "it starts, and that is wrong"
	case !serves && d.mend:
		return fmt.Sprintf("it refuses to start: %v", lastWord)
	case !serves && !strings.Contains(fmt.Sprint(lastWord), d.names):
		return fmt.Sprintf("it refuses to start, and does not say why: %v", lastWord)
	}
	return ""
}

// damagedTexts are mistakes in the files that have lines of text.
func damagedTexts() []damage {
	edit := func(name, what string, refuse bool, change func(text string) string) damage {
		return damage{what: what + " in " + name, names: name, refuse: refuse, do: func(n *node) {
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
			do: func(n *node) { n.Disk().RemoveAll(identity) }},
		{what: "no metadata log", names: "metadata", refuse: true,
			do: func(n *node) { n.Disk().RemoveAll(metadataDir) }},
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
		all = append(all, damage{what: "half of " + name, mend: true, do: func(n *node) {
			n.Disk().Put(name, files[name][:len(files[name])/2])
		}})
	}
	return all
}

// copyFiles returns what all files hold, by name.
func (n *node) copyFiles() map[string][]byte {
	all := map[string][]byte{}
	for _, name := range n.Disk().Names("") {
		if content, isFile := n.Disk().Contents(name); isFile {
			all[name] = content
			continue
		}
		for _, inner := range n.Disk().Names(name) {
			content, _ := n.Disk().Contents(name + "/" + inner)
			all[name+"/"+inner] = content
		}
	}
	return all
}

// restoreFiles has the disk hold what was copied, and nothing else.
func (n *node) restoreFiles(copied map[string][]byte) {
	for _, name := range n.Disk().Names("") {
		n.Disk().RemoveAll(name)
	}
	names := make([]string, 0, len(copied))
	for name := range copied {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		n.Disk().Put(name, bytes.Clone(copied[name]))
	}
}
