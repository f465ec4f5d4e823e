package sim

import (
	"fmt"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/sim/campaign"
	"odradek/sim/disk"
)

// jsonPlace is the --json form of a crash point: how often the disk operation ran, and the number
// of crashes before, during and after it.
type jsonPlace struct {
	Reached uint64 `json:"reached"`
	Before  uint64 `json:"before,omitempty"`
	Amid    uint64 `json:"amid,omitempty"`
	After   uint64 `json:"after,omitempty"`
}

func jsonPlaces(reached []disk.Reached) map[string]jsonPlace {
	all := map[string]jsonPlace{}
	for _, r := range reached {
		all[r.String()] = jsonPlace{Reached: r.Times, Before: r.Crashes[disk.Before],
			Amid: r.Crashes[disk.Amid], After: r.Crashes[disk.After]}
	}
	return all
}

// crashPointsShownMax limits the missed crash points listed in a summary.
const crashPointsShownMax = 12

// printCrashPoints prints the crash point coverage of a campaign.
func printCrashPoints(c *cli.Console, h campaign.PlacesHit) {
	fmt.Fprintf(c.Err, "Crashes hit %d of %d crash points (write, sync, rename, remove) and %d of "+
		"their %d phases (before, during, after).\n",
		h.Hit, h.Places, h.MomentsHit, h.Moments)
	printTruncated(c, "Never hit", h.Never)
	if len(h.Never) == 0 {
		printTruncated(c, "Never hit", h.NeverAt)
	}
}

func printTruncated(c *cli.Console, label string, names []string) {
	more := ""
	if left := len(names) - crashPointsShownMax; left > 0 {
		names, more = names[:crashPointsShownMax], fmt.Sprintf(", and %d more", left)
	}
	if len(names) > 0 {
		fmt.Fprintf(c.Err, "%s: %s%s\n", label, strings.Join(names, ", "), more)
	}
}
