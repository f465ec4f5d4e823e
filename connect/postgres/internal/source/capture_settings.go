package source

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"odradek/connect"
)

const (
	defaultHeartbeat   = 10 * time.Second
	maxIdentifierBytes = 63
)

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

var captureSettings = []connect.Setting{
	{Name: "slot.name", Default: "debezium", Doc: "The replication slot, one per connector."},
	choice("slot.drop.on.stop", "The slot is kept, because dropping it loses changes.", "false"),
	{Name: "publication.name", Default: "dbz_publication", Doc: "The publication to read."},
	choice("publication.autocreate.mode", "Which tables a missing publication is created for.",
		"filtered", "all_tables", "no_tables", "disabled"),
	{Name: "publish.via.partition.root", Type: connect.Boolean, Default: "false",
		Doc: "Whether a new publication sends partitions under the name of their root table."},
	choice("snapshot.mode", "When to read the existing rows.",
		"initial", "initial_only", "always", "when_needed", "no_data", "never"),
	{Name: "heartbeat.interval.ms", Type: connect.Int, Default: "0",
		Doc: "How often the slot advances while the captured tables are idle; 0 means 10 seconds."},
}

// capture holds the values of captureSettings.
type capture struct {
	slot, snapshotMode           string
	publication, publicationMode string
	explicitMode, viaRoot        bool
	heartbeat                    time.Duration
}

func (p *parser) capture() capture {
	c := capture{
		slot:            p.String("slot.name"),
		snapshotMode:    p.String("snapshot.mode"),
		publication:     p.String("publication.name"),
		publicationMode: p.String("publication.autocreate.mode"),
		explicitMode:    p.Has("publication.autocreate.mode"),
		viaRoot:         p.Bool("publish.via.partition.root"),
		heartbeat:       cmp.Or(p.Duration("heartbeat.interval.ms"), defaultHeartbeat),
	}
	p.require(slotName.MatchString(c.slot), "slot.name",
		"must be 1 to 63 lower-case letters, digits and underscores")
	p.require(c.publication != "" && len(c.publication) <= maxIdentifierBytes &&
		!strings.Contains(c.publication, "\x00"), "publication.name", "must be 1 to 63 bytes of text")
	p.require(c.heartbeat > 0, "heartbeat.interval.ms", "must not be negative")
	return c
}
