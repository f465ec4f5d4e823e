package postgres_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/client/connectapi"
	"odradek/dev/testkit/suite"
)

const (
	// remedyTimeout is how long a stop may remain in the status after its remedy. A remedy is
	// repeated after that, because more records may have expired meanwhile.
	remedyTimeout = 20 * time.Second
	// acceptDelay lets the sink catch up before an empty table is accepted.
	acceptDelay = 3 * time.Second
)

var (
	quoted       = regexp.MustCompile("`([^`]+)`")
	tableName    = regexp.MustCompile(`\bshop\.public\.(t\d)\b`)
	copySettings = regexp.MustCompile(`for a copy, set((?: [\w.]+=\w+)+)`)
	namesGap     = regexp.MustCompile(`offsets \d+ to \d+ were deleted|change events were deleted|` +
		`records before offset \d+ have been deleted`)
)

// remedyStops follows the advice of each stopped table. It returns the errors of the connectors.
func (r *run) remedyStops() error {
	connectors, err := r.api.Connectors(r.Context())
	if err != nil {
		return err
	}
	var causes []error
	for _, c := range connectors {
		for _, task := range c.Status.Tasks {
			parts := task.FailedParts
			if parts == nil && task.State.State == connectapi.Failed {
				parts = []connectapi.Part{{Name: c.Status.Name, Error: task.Trace, Halted: task.Halted}}
			}
			for _, part := range parts {
				r.remedy(part)
				causes = append(causes, fmt.Errorf("%s: %s", part.Name, part.Error))
			}
		}
	}
	return errors.Join(causes...)
}

// remedy does what an error says. The only reasons to stop are that the sink does not know whether
// a copy is wanted, that change events have expired, and that a row lacks its TOAST values. The
// last can also follow repeated changes of its key, if their partitions are read out of order.
func (r *run) remedy(part connectapi.Part) {
	commands := commandsIn(part.Error)
	settings := copySettings.FindStringSubmatch(part.Error)
	if !part.Halted && commands == nil && settings == nil {
		return // it is transient, or else the copy never becomes equal
	}
	var table string
	if match := tableName.FindStringSubmatch(part.Error); match != nil {
		table = match[1]
	}
	if age := time.Since(r.remedied[part.Error]); age < remedyTimeout {
		if age > acceptDelay && strings.Contains(part.Error, "to accept the copy") && r.isEmpty(table) {
			r.accept(table)
			r.remedied[part.Error] = time.Now()
		}
		return
	}
	r.remedied[part.Error] = time.Now()
	r.Logf("%s has stopped: %s", part.Name, part.Error)
	explained := r.expired && namesGap.MatchString(part.Error) ||
		strings.Contains(part.Error, "the event lacks unchanged TOAST values")
	switch {
	case settings != nil:
		r.configure("sink", settings[1])
		return
	case !explained:
		r.Fatal("the stop does not name records that have expired")
	case commands == nil:
		r.Fatal("the error names no command")
	}

	// The runtime does not know what a sink's target is, so its advice leaves these names open.
	if strings.Contains(part.Error, "empty it first") {
		r.emptied = true
		r.copy.execute(fmt.Sprintf("DO $$ BEGIN TRUNCATE shop_public_%s; "+
			"EXCEPTION WHEN undefined_table THEN END $$", table))
	}
	for _, command := range commands {
		command = strings.Replace(command, "SOURCE TABLE", "source public."+table, 1)
		if line, found := strings.CutPrefix(command, "odradek "); found {
			r.odradek(line)
		} else {
			r.copy.execute(command)
		}
	}
	r.remedied[part.Error] = time.Now()
}

func (r *run) isEmpty(table string) bool {
	return r.source.query("SELECT 'row' FROM "+table+" LIMIT 1") == nil
}

// accept ends the stop of a table that is empty, since its snapshot has no record. It sets the
// offsets of the table's topic to what they are.
func (r *run) accept(table string) {
	r.odradek("connect stop sink")
	offsets := suite.Must(r.api.Offsets(r.Context(), "sink"))
	offsets.Offsets = slices.DeleteFunc(offsets.Offsets,
		func(o connectapi.Offset) bool { return o.Partition["kafka_topic"] != "shop.public."+table })
	r.Log("accept the empty table", table, "at", offsets)
	suite.NoError(r, r.api.AlterOffsets(r.Context(), "sink", offsets))
	r.odradek("connect resume sink")
}

// commandsIn returns the commands that an error quotes.
func commandsIn(message string) (commands []string) {
	// This advice offers a choice, and describes the other steps in words.
	if strings.Contains(message, "start over with `odradek connect offsets reset sink`") {
		return []string{"odradek connect stop sink", "odradek connect offsets reset sink",
			"odradek connect resume sink", "odradek connect snapshot SOURCE TABLE"}
	}
	for _, match := range quoted.FindAllStringSubmatch(message, -1) {
		commands = append(commands, match[1])
	}
	return commands
}
