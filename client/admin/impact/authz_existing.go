package impact

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/core/acl"
	"odradek/core/quota"
)

// groupListingMax bounds the wait for a hung broker's groups.
const groupListingMax = 5 * time.Second

// CheckACLsIn is like CheckACLs, but decides doubtful cases by the names that exist in a cluster.
// Names that the client cannot list count as absent.
func CheckACLsIn(ctx context.Context, client *kgo.Client, entries []acl.Entry) error {
	err := CheckACLs(entries)
	if IsUnusualName(err) {
		err = CheckACLs(maskExisting(ctx, client, entries))
	}
	if err != nil || !slices.ContainsFunc(entries, deniesDottedPrefix) {
		return err
	}
	broker := admin.AnyBroker(client)
	metadata, err := admin.ReadMetadata(ctx, broker)
	if err != nil {
		return nil
	}
	stored, _ := admin.ListACLs(ctx, broker, nil) // on failure, none is known
	return checkDots(entries, stored, metadata.Topics.Names())
}

// CheckQuotaEntityIn validates the names of an entity that gets a new quota. It accepts the name of
// any existing user.
func CheckQuotaEntityIn(ctx context.Context, client *kgo.Client, e kadm.ClientQuotaEntity) error {
	if err := checkQuotaEntity(e); !IsUnusualName(err) {
		return err
	}
	users := userNames(ctx, client)
	exists := func(part kadm.ClientQuotaEntityComponent) bool {
		return part.Type == quota.User && part.Name != nil && slices.Contains(users, *part.Name)
	}
	return checkQuotaEntity(slices.DeleteFunc(slices.Clone(e), exists))
}

func userNames(ctx context.Context, client *kgo.Client) (names []string) {
	users, _ := admin.ListUsers(ctx, admin.AnyBroker(client)) // on failure, none is known
	for _, u := range users {
		names = append(names, u.Name)
	}
	return names
}

// maskExisting replaces the names of existing users and groups with wildcards, which are valid.
func maskExisting(ctx context.Context, client *kgo.Client, entries []acl.Entry) (all []acl.Entry) {
	users := userNames(ctx, client)
	ctx, cancel := context.WithTimeout(ctx, groupListingMax)
	defer cancel()
	groups, _ := kadm.NewClient(client).ListGroups(ctx) // a partial list is still useful
	for _, e := range entries {
		if slices.Contains(users, admin.ParsePrincipal(e.Principal).Name) {
			e.Principal = acl.EveryUser
		}
		if e.Resource == acl.Group && slices.ContainsFunc(groups.Groups(), e.Covers) {
			e.Type, e.Name = acl.Literal, acl.Wildcard
		}
		all = append(all, e)
	}
	return all
}

func deniesDottedPrefix(e acl.Entry) bool {
	return e.Permission == acl.Deny && e.Type == acl.Prefixed && strings.HasSuffix(e.Name, ".")
}

// checkDots finds a DENY for "orders.*" that is meant as a regular expression: it matches no topic,
// and no other DENY covers a topic such as "orders" or "orders-eu".
func checkDots(entries, stored []acl.Entry, topics []string) error {
	all := slices.Concat(entries, stored)
	for _, e := range entries {
		if e.Resource != acl.Topic || !deniesDottedPrefix(e) || slices.ContainsFunc(topics, e.Covers) {
			continue
		}
		stem := strings.TrimSuffix(e.Name, ".")
		for _, topic := range topics {
			rest, ok := strings.CutPrefix(topic, stem)
			if ok && strings.IndexFunc(rest, unicode.IsLetter) != 0 && !denied(all, e, topic) {
				return unusual("topic", e.Name+acl.Wildcard, fmt.Sprintf("matches no existing topic, "+
					"because its dot is literal; to include %q, write %q", topic, stem+acl.Wildcard))
			}
		}
	}
	return nil
}

// denied reports whether one of the entries denies e's operation on a topic to e's principal.
func denied(entries []acl.Entry, e acl.Entry, topic string) bool {
	return slices.ContainsFunc(entries, func(x acl.Entry) bool {
		return x.Permission == acl.Deny && x.Resource == acl.Topic && x.Covers(topic) &&
			x.Principal == e.Principal && (x.Operation == e.Operation || x.Operation == acl.All)
	})
}
