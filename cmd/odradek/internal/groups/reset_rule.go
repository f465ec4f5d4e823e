package groups

import (
	"time"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

// resetFlags select the reset rule. The --to-* flags of Kafka's tool are accepted but hidden,
// because --to covers them.
type resetFlags struct {
	to         string
	shiftBy    int64
	byDuration string
	fromFile   string
	toOffset   int64
	toDatetime string
}

// ruleFlags lists the flags that select a rule. Exactly one is required.
var ruleFlags = []string{"to", "shift-by", "by-duration", "from-file", "to-earliest", "to-latest",
	"to-current", "to-offset", "to-datetime"}

// rule returns the selected rule. given reports whether a flag was set.
func (f *resetFlags) rule(given func(flag string) bool, now time.Time) (admin.ResetRule, error) {
	var used []string
	for _, flag := range ruleFlags {
		if given(flag) {
			used = append(used, flag)
		}
	}
	if len(used) == 0 {
		return admin.ResetRule{}, cli.Usagef("specify the new offsets with --to POSITION, " +
			"--shift-by N, --by-duration TIME or --from-file FILE")
	}
	if len(used) > 1 {
		return admin.ResetRule{}, cli.Usagef("--%s and --%s are mutually exclusive", used[0], used[1])
	}
	switch used[0] {
	case "to":
		return parseResetTo(f.to, now)
	case "shift-by":
		return admin.ResetRule{Kind: admin.ResetByShift, Value: f.shiftBy}, nil
	case "by-duration":
		ago, err := units.ParseDuration(f.byDuration)
		if err != nil {
			return admin.ResetRule{}, cli.Usagef("--by-duration: %v", err)
		}
		return admin.ResetRule{Kind: admin.ResetToTime, Value: now.Add(-ago).UnixMilli()}, nil
	case "from-file":
		return admin.ResetRule{Kind: admin.ResetToListed}, nil
	case "to-earliest":
		return admin.ResetRule{Kind: admin.ResetToEarliest}, nil
	case "to-latest":
		return admin.ResetRule{Kind: admin.ResetToLatest}, nil
	case "to-current":
		return admin.ResetRule{Kind: admin.ResetToCurrent}, nil
	case "to-offset":
		if f.toOffset < 0 {
			return admin.ResetRule{}, cli.Usagef("--to-offset must not be negative")
		}
		return admin.ResetRule{Kind: admin.ResetToOffset, Value: f.toOffset}, nil
	}
	when, err := units.ParseTime(f.toDatetime, now)
	if err != nil {
		return admin.ResetRule{}, cli.Usagef("--to-datetime: %v", err)
	}
	return admin.ResetRule{Kind: admin.ResetToTime, Value: when}, nil
}

// parseResetTo parses --to, which is a position or "current".
func parseResetTo(text string, now time.Time) (admin.ResetRule, error) {
	if text == "current" {
		return admin.ResetRule{Kind: admin.ResetToCurrent}, nil
	}
	from, err := selection.ParsePosition("--to", text, now, "current")
	return from.ResetRule(), err
}
