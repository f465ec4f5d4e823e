package copytest

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"odradek/internal/client/connectapi"
)

// remedyTimeout is how long a stop may remain in the status after its remedy. A remedy is repeated
// after that, because more records may have expired meanwhile.
const remedyTimeout = 20 * time.Second

var (
	quoted    = regexp.MustCompile("`([^`]+)`")
	tableName = regexp.MustCompile(`\bshop\.public\.(t\d)\b`)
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

// remedy does what an error says. The only reason to stop is that change events have expired.
func (r *run) remedy(part connectapi.Part) {
	commands := commandsIn(part.Error)
	if !part.Halted && commands == nil {
		return // it is transient, or else the copy never becomes equal
	}
	if time.Since(r.remedied[part.Error]) < remedyTimeout {
		return
	}
	r.Logf("%s has stopped: %s", part.Name, part.Error)
	if !r.expired {
		r.Fatal("no record has expired, so there is no reason to stop")
	}
	if commands == nil {
		r.Fatal("the error names no command")
	}

	// The runtime does not know what a sink's target is, so its advice leaves these names open.
	var table string
	if match := tableName.FindStringSubmatch(part.Error); match != nil {
		table = match[1]
	}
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
