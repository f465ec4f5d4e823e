package sim

import (
	"fmt"
	"strings"

	"odradek/cmd/odradek/internal/console"
	"odradek/sim/campaign"
	"odradek/sim/disk"
)

// jsonPlace is a place of a run's disks as --json prints it: how often it was reached, and the
// crashes right before, amid and right after it.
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

// placesShownMax is how many of the places that no crash has hit a summary names.
const placesShownMax = 12

// printPlaces tells where a campaign's brokers have crashed.
func printPlaces(c *console.Console, h campaign.PlacesHit) {
	fmt.Fprintf(c.Err, "Crashes hit %d of %d places at which brokers write, sync, rename or remove, "+
		"and %d of the %d moments before, amid and after\n",
		h.Hit, h.Places, h.MomentsHit, h.Moments)
	printSome(c, "Never hit", h.Never)
	if len(h.Never) == 0 {
		printSome(c, "Never hit", h.NeverAt)
	}
}

func printSome(c *console.Console, what string, names []string) {
	more := ""
	if left := len(names) - placesShownMax; left > 0 {
		names, more = names[:placesShownMax], fmt.Sprintf(", and %d more", left)
	}
	if len(names) > 0 {
		fmt.Fprintf(c.Err, "%s: %s%s\n", what, strings.Join(names, ", "), more)
	}
}
