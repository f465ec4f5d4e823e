package impact

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/quota"
)

// Brokers store almost any name and compare it literally, so a list or a regular expression
// silently matches nothing. These checks reject such names. They apply only to new entries: a
// stored entry must stay removable, whatever its name (authz_removal.go).

var (
	topicName = regexp.MustCompile(`^[\w.-]+$`)
	// expression finds the syntax of regular expressions and shell patterns, other than "*". It
	// leaves out what real user names contain, as in "auth0|17", `CORP\sam` and "host$".
	expression = regexp.MustCompile(
		`^\^|\?|\.\+|\\\.|\\[dw][+{]|\[(\w-\w)+[_.-]*\]|\(.*\|.*\)|\$\{`)
	quoted = regexp.MustCompile(`^["'“‘].*["'”’]$`)
	// principalType finds a type that would become part of the user's name.
	principalType = regexp.MustCompile(`^(?i)(users?|group|role) *: *`)
	// opensslSubject finds the label and the slashes with which OpenSSL prints a subject.
	opensslSubject = regexp.MustCompile(`^(subject *=.*=|/[A-Z]+=)`)
	// distinguishedName matches an X.500 name, including the spaces that keytool and OpenSSL print.
	distinguishedName = regexp.MustCompile(`^[\w.]+ *=(\\.|[^,;\\])*(, *[\w.]+ *=(\\.|[^,;\\])*)*$`)
	// attributeStart matches the start of each attribute of such a name.
	attributeStart = regexp.MustCompile(`(^|[^\\],) *([\w.]+) *= *`)
)

// unusualError reports a name that is almost certainly a mistake, although a client can have it.
type unusualError struct{ error }

// IsUnusualName reports whether the check that returned err may be overridden, because a client can
// have the name.
func IsUnusualName(err error) bool { return errors.As(err, new(unusualError)) }

// unusual returns nil if there is no problem.
func unusual(noun, name, problem string) error {
	if problem == "" {
		return nil
	}
	return unusualError{fmt.Errorf("%s %q %s", noun, name, problem)}
}

// CheckACLs validates the names in new ACLs. IsUnusualName accepts the error only if it accepts
// all problems.
func CheckACLs(entries []acl.Entry) (doubt error) {
	for _, e := range entries {
		errs := []error{checkPattern(e.Pattern), checkAddress(e.Host)}
		if e.Principal != acl.EveryUser {
			errs = append(errs, CheckUser(admin.ParsePrincipal(e.Principal).Name))
		}
		for _, err := range errs {
			if err != nil && !IsUnusualName(err) {
				return err
			}
			doubt = cmp.Or(doubt, err)
		}
	}
	return doubt
}

func checkQuotaEntity(entity kadm.ClientQuotaEntity) (err error) {
	for _, part := range entity {
		switch {
		case part.Name == nil:
		case part.Type == quota.IP:
			return checkAddress(*part.Name)
		case *part.Name == "<default>":
			err = unusual("name", *part.Name, "does not select the default; write *")
		case part.Type == quota.User:
			err = cmp.Or(err, CheckUser(*part.Name))
		case strings.ContainsAny(*part.Name, "=(") && !strings.ContainsAny(*part.Name, "*|"):
			// Client IDs can carry attributes, as in "app,zone=a" and "app (v1, eu)".
		default:
			err = cmp.Or(err, unusual("client ID", *part.Name, exactProblem("client ID", *part.Name)))
		}
	}
	return err
}

// OnlyDefaults reports whether an entity applies to all clients without a more specific quota.
func OnlyDefaults(entity kadm.ClientQuotaEntity) bool {
	return !slices.ContainsFunc(entity, func(p kadm.ClientQuotaEntityComponent) bool {
		return p.Name != nil
	})
}

// CheckUser validates the name of one user, without a principal type. IsUnusualName accepts any
// error.
func CheckUser(name string) error {
	problem := exactProblem("user", name)
	if prefix := principalType.FindString(name); prefix != "" {
		problem = "has a principal type other than User; name each user instead"
		if strings.EqualFold(prefix[:4], kafka.UserType) {
			problem = fmt.Sprintf("has %q as part of its name; write %q", prefix, name[len(prefix):])
		}
	} else if opensslSubject.MatchString(name) {
		problem = "is in OpenSSL's format; write what follows \"subject=\" in the output of " +
			"`openssl x509 -noout -subject -nameopt RFC2253 -in FILE`"
	} else if distinguishedName.MatchString(name) && strayProblem(name) == "" {
		problem = subjectProblem(name)
	}
	return unusual("user", name, problem)
}

// subjectProblem checks a certificate's subject, which brokers format according to RFC 2253.
func subjectProblem(name string) string {
	if compact := attributeStart.ReplaceAllString(name, "$1$2="); compact != name {
		return fmt.Sprintf("has spaces that brokers omit from a certificate's subject; write %q", compact)
	}
	if strings.Contains(strings.ReplaceAll(name, "=*.", ""), "*") { // CN=*.example.com is a real name
		return "looks like a pattern, but is compared literally; write the certificate's full subject"
	}
	return ""
}

func checkPattern(p acl.Pattern) error {
	if p.Type == acl.Literal && p.Name == acl.Wildcard {
		return nil
	}
	noun, typed := ResourceNoun(p.Resource), p.Name
	if p.Type == acl.Prefixed {
		typed += acl.Wildcard
	}
	switch {
	case p.Name == "":
		return fmt.Errorf("the %s is empty; write a name, a prefix followed by *, or * for all", noun)
	case p.Resource == acl.User:
		return checkTokenOwner(p, typed)
	case p.Resource == acl.Topic && (!topicName.MatchString(p.Name) ||
		len(p.Name) > kafka.TopicNameMax || typed == "." || typed == ".."):
		return fmt.Errorf("topic %q %s", typed, cmp.Or(patternProblem(p, typed), fmt.Sprintf(
			"cannot exist; write one topic name of up to %d ASCII letters, digits, '.', '_' and '-'",
			kafka.TopicNameMax)))
	}
	return unusual(noun, typed, patternProblem(p, typed))
}

// checkTokenOwner checks a resource of type User, whose name is a whole principal (KIP-373).
func checkTokenOwner(p acl.Pattern, typed string) error {
	name, ok := strings.CutPrefix(p.Name, kafka.UserType+":")
	if !ok {
		return unusual("user resource", typed,
			fmt.Sprintf("lacks the principal type; write %q", kafka.User(typed)))
	}
	return CheckUser(name)
}

// patternProblem checks the name or prefix of a resource.
func patternProblem(p acl.Pattern, typed string) string {
	stem, dotted := strings.CutSuffix(p.Name, ".")
	switch problem := cmp.Or(strayProblem(typed), listProblem(ResourceNoun(p.Resource), p.Name)); {
	case problem != "":
		return problem
	case strings.ContainsAny(p.Name, "*|") || expression.MatchString(p.Name):
		return "is not a supported pattern; write a full name or a prefix, with * only at the end"
	case p.Type == acl.Prefixed && dotted && (stem == "" || strings.TrimRight(stem, "-_.") != stem):
		// "orders.*" passes, because dots commonly separate the parts of a name.
		return fmt.Sprintf("looks like a regular expression, but its dot is literal; write %q", stem+"*")
	}
	return ""
}

// exactProblem checks a name for which brokers support no prefixes.
func exactProblem(noun, name string) string {
	if strings.Contains(name, acl.Wildcard) || expression.MatchString(name) {
		return "looks like a pattern, but is compared literally; write one full name"
	}
	return cmp.Or(strayProblem(name), listProblem(noun, name))
}

func listProblem(noun, name string) string {
	if strings.ContainsAny(name, ",;\n") || strings.Contains(name, " User:") {
		return "looks like a list, but is compared as one name; specify one " + noun + " at a time"
	}
	return ""
}

// strayProblem finds the characters that copying or quoting leaves in a name.
func strayProblem(name string) string {
	clean := strings.TrimSpace(name)
	if quoted.MatchString(clean) {
		clean = strings.Trim(clean, `"'“”‘’`)
	}
	if strings.ContainsFunc(clean, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return "contains an invisible character; remove it"
	}
	if clean != name {
		return fmt.Sprintf("includes surrounding white space or quotes; write %q", clean)
	}
	return ""
}

// checkAddress rejects the IP addresses from which no client can connect.
func checkAddress(host string) error {
	if a, err := netip.ParseAddr(host); err == nil && (a.Unmap().IsUnspecified() || a.IsMulticast()) {
		return fmt.Errorf("no client connects from %s; write a client's IP address, or * for all", a)
	}
	return nil
}

// ResourceNoun returns the name of a resource type for use in a sentence.
func ResourceNoun(resource acl.ResourceType) string {
	return strings.NewReplacer("_id", " ID", "_", " ").Replace(strings.ToLower(resource.String()))
}
