package console

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/client/connectapi"
)

var (
	// tuningSetting matches the settings that cannot change where or how a secret is sent. It is an
	// allow list, because a plugin can give any name to a host, a proxy or a TLS option.
	tuningSetting = regexp.MustCompile(`^(tasks\.max|topics?|topics\.(regex|exclude)|` +
		`errors\.(tolerance|(log|retry|deadletterqueue)\..+)|snapshot\.mode|` +
		`(table|schema|column|field)\.(in|ex)clude\.list|(key|value)\.converter\.schemas\.enable|` +
		`.+\.(ms|seconds|size|bytes|records|retries))$`)
	// transformSetting matches the settings of transforms and predicates. These plugins receive only
	// their own settings, so changing them cannot expose the connector's secrets.
	transformSetting = regexp.MustCompile(`^(transforms|predicates)(\.|$)`)
)

// settingProblem is a reason why a configuration cannot be stored. Setting may be empty.
type settingProblem struct{ Setting, Message string }

// restore returns a copy of edited in which each masked secret that the user left unchanged is
// replaced by its stored value. If there are problems, it returns a nil configuration, so that the
// caller cannot even validate it: validation can make a plugin send a secret to a host.
func (s connectorSettings) restore(
	edited connectapi.Config,
) (_ connectapi.Config, problems []settingProblem) {
	restored, changed := maps.Clone(edited), s.sensitiveChanges(edited)
	connectorChanges := slices.DeleteFunc(slices.Clone(changed), transformSetting.MatchString)
	stored := map[string]string{} // by masked name
	for name, shown := range connectapi.MaskNames(s.stored) {
		stored[shown] = s.stored[name]
	}
	for _, name := range slices.Sorted(maps.Keys(edited)) {
		if _, known := stored[name]; !known && strings.Contains(name, connectapi.Hidden) {
			problems = append(problems, settingProblem{name, connectapi.MaskedName})
		}
		relevant := connectorChanges
		if transformSetting.MatchString(name) {
			relevant = changed
		}
		switch {
		case !strings.Contains(edited[name], connectapi.Hidden):
		case edited[name] != s.masked[name]:
			problems = append(problems, settingProblem{name, "The value is new or has changed. Replace " +
				connectapi.Hidden + " with the secret itself."})
		case len(relevant) > 0:
			problems = append(problems, settingProblem{name, "Enter this secret again, because changing " +
				admin.Abbreviate(relevant) + " could send it to another destination."})
		default:
			restored[name] = stored[name]
		}
	}
	if len(problems) > 0 {
		return nil, problems
	}
	return connectapi.UnmaskNames(restored, s.stored), nil
}

// sensitiveChanges returns the added, changed and removed settings, except for tuning settings.
func (s connectorSettings) sensitiveChanges(edited connectapi.Config) (names []string) {
	all := maps.Clone(edited)
	maps.Copy(all, s.masked)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		before, existed := s.masked[name]
		after, exists := edited[name]
		if (before != after || existed != exists) && !tuningSetting.MatchString(name) {
			names = append(names, name)
		}
	}
	return names
}
