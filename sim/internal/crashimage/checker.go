package crashimage

import (
	"cmp"
	"fmt"
	"strings"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/coverage/branchcount"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/trace"
)

// Rule is the rule that a crash image can violate.
//
// Rule crash-image-recovers: A node starts on a crash image of its disks, and has every record,
// vote and deletion that it has acknowledged. With flush.policy=background, only synced records
// must survive a power loss or a disk error.
const Rule = "crash-image-recovers"

const guarantee = "After a crash at any moment, a node starts and has every record, vote and " +
	"deletion that it has acknowledged."

// Checker takes the crash images of the nodes of one world.
type Checker struct {
	// Images counts the images so far.
	Images int
	// Skips, if set, reports whether a node is exempt now, because its startup is meant to fail.
	Skips func(*sim.Node) bool
	// Disabled are the faults that no image suffers. Without kills and power losses there are none.
	Disabled fault.Set
	// CheckBucket, if set, fails the run unless the bucket has all that a node has offloaded. It is
	// called for each image, and whenever the node removes or renames a file.
	CheckBucket func(*sim.Node)

	world   *sim.World
	nodes   map[*sim.Node]*node
	sampler sampler
	draw    chance.Stream
	codecs  batch.Codecs
	buffer  []byte
}

// New returns a checker that fails the world at the first violation. The seed selects the moments
// and the crashes.
func New(world *sim.World, seed uint64, density Density) *Checker {
	return &Checker{world: world, nodes: map[*sim.Node]*node{}, sampler: newSampler(seed, density),
		draw: chance.New(seed, "crash images")}
}

// Boot is like broker.Boot, and takes images of the machine while the process runs. A nil Checker
// takes none.
func (c *Checker) Boot(machine *sim.Node, w *env.World, config broker.Config) *broker.Shard {
	if c == nil || !c.world.Enforces(Rule) {
		return broker.Boot(w, config)
	}
	n := c.nodes[machine]
	if n == nil {
		n = &node{Node: machine, checker: c, guarantees: newGuarantees()}
		c.nodes[machine] = n
	}
	return n.boot(w, config)
}

// TakeNow takes images of a running machine, each with another crash. Call it between events.
func (c *Checker) TakeNow(machine *sim.Node, count int) {
	n := c.nodes[machine]
	for range count {
		if n != nil && c.mayTake(n) {
			c.take(n, drawCrash(&c.draw, n), "now")
		}
	}
}

// step takes an image if the sampler chooses this step.
func (c *Checker) step(n *node, d *disk.Disk, step disk.Step) {
	if step.Verb == disk.Remove || step.Verb == disk.Rename {
		c.checkBucket(n)
	}
	if !c.sampler.chooses(n.situation(d, step), c.world.Trace().Events()) || !c.mayTake(n) {
		return
	}
	random := drawCrash(&c.draw, n)
	c.take(n, random, momentOf(d, step))
	// A rename is usually the commit point of a change, so it always gets the aimed crash too.
	aims := step.Verb == disk.Rename || c.sampler.density == Every || c.draw.OneIn(aimedOneIn)
	if aimed, ok := random.aimedAt(d, step); ok && aims && c.mayTake(n) {
		c.take(n, aimed, momentOf(d, step))
	}
}

func (c *Checker) checkBucket(n *node) {
	if c.CheckBucket != nil && n.isAlive() {
		c.CheckBucket(n.Node)
	}
}

// Limit of crash-image-recovers: A node gets no images while it is misconfigured, or between
// a corruption of its files and its next startup. After that startup, after losing a disk and with
// --lost-voters, only its later promises count.
func (c *Checker) mayTake(n *node) bool {
	if c.Disabled.Has(fault.NodeKill) && c.Disabled.Has(fault.NodePowerLoss) {
		return false
	}
	exempt := c.Skips != nil && c.Skips(n.Node)
	return !exempt && c.world.Failure() == nil && n.isAlive() && n.tampering() == n.tampered
}

func (c *Checker) take(n *node, how crash, moment string) {
	branchcount.Pause()
	defer branchcount.Resume()
	c.Images++
	c.checkBucket(n)
	n.noteVote()
	n.noteHighWatermarks()
	t := newTrial(n, how.without(c.Disabled))
	err := t.run()
	report := t.world.Close()
	c.sampler.spend(t.work + eventWork*int64(report.Events))
	if err != nil {
		c.fail(n, t.crash.describe(moment), err, report)
	}
}

func momentOf(d *disk.Disk, step disk.Step) string {
	when := [...]string{disk.Before: "at the start of", disk.Amid: "during", disk.After: "after"}
	moment := fmt.Sprintf(`%s "%s %s"`, when[step.Moment], step.Verb, cmp.Or(step.Name, "."))
	if d.Path != "" {
		moment += " in " + d.Path
	}
	return moment
}

// fail marks the image on the timeline and fails the run. report is that of the private world.
func (c *Checker) fail(n *node, crash string, err error, report *sim.Report) {
	c.world.Trace().Alarm(trace.Note{At: c.world.Now(), Who: n.Name(), Kind: "crash image:",
		Subject: crash})
	came := fmt.Sprintf("%s: %v", crash, err)
	detail := "The crash image and its recovery:\n" + strings.Join(report.Story, "\n")
	if report.Failure != nil {
		detail += "\n" + report.Failure.Detail
	}
	c.world.FailWith(&sim.Failure{Who: n.Name(), Rule: Rule, Reason: Rule + ": " + came,
		Expected: guarantee, Came: came, Detail: detail})
}
