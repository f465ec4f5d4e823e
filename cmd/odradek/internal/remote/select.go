package remote

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/app/admin/tiered"
	"odradek/internal/remote"
)

// addIDFlag adds --id to a command whose argument is a topic.
func addIDFlag(command *cobra.Command) *string {
	id := command.Flags().String("id", "", "the topic's `ID`, if several topics have its name")
	safety.Once(command, "id")
	return id
}

// ambiguity says what to do if several directories have a topic's name.
type ambiguity int

const (
	// preferCurrent selects the cluster's topic, or else the only live one.
	preferCurrent ambiguity = iota
	neverGuess
)

// findTopic returns the directory of a topic. id may be empty. A directory whose topic object is or
// was unreadable has no name, so only its ID or the cluster can select it.
func (s *session) findTopic(t *task.Task, name, id string, rule ambiguity) (
	d tiered.Directory, err error) {
	prefix := ""
	if id != "" {
		parsed, err := kafka.ParseTopicID(id)
		if err != nil {
			return d, clierr.Usagef("--id %s is not a topic ID; `odradek remote list` shows them", id)
		}
		prefix = remote.TopicPrefix(parsed)
	}
	all, err := tiered.Directories(t, s.bucket)
	if err != nil {
		return d, err
	}
	var named, current, live []tiered.Directory
	for _, d := range all {
		isCurrent := d.Prefix == s.prefixInCluster(name)
		switch {
		case d.Prefix == prefix && d.Topic.Name != "" && d.Topic.Name != name:
			return d, fmt.Errorf("--id %s is that of topic %s, not %s", id, d.Topic.Name, name)
		case d.Prefix == prefix:
			return d, nil
		case prefix != "" || name == "" || d.Topic.Name != name && !isCurrent:
			continue
		case isCurrent:
			current = append(current, d)
		case d.Topic.State == remote.Live:
			live = append(live, d)
		}
		named = append(named, d)
	}
	if len(named) == 0 {
		return d, &clierr.Error{
			Message: strings.TrimSpace(fmt.Sprintf("%s has no topic %s %s", s.url, name, withID(id))),
			Hint:    "`odradek remote list` shows the topics"}
	} else if len(named) == 1 {
		return named[0], nil
	}
	if len(current) == 0 {
		current = live
	}
	if rule == neverGuess || len(current) != 1 {
		return d, ambiguous(name, named)
	}
	fmt.Fprintf(s.c.Err, "%d topics are named %s; using the one with ID %v. --id selects another\n",
		len(named), name, current[0].ID())
	return current[0], nil
}

func withID(id string) string {
	if id == "" {
		return ""
	}
	return "with ID " + id
}

// prefixInCluster returns the directory of the cluster's topic, or "".
func (s *session) prefixInCluster(name string) string {
	if s.metadata == nil || !s.metadata.Topics.Has(name) {
		return ""
	}
	return remote.TopicPrefix(kafka.TopicID(s.metadata.Topics[name].ID))
}

func ambiguous(name string, named []tiered.Directory) error {
	var choices []string
	for _, d := range named {
		choices = append(choices, fmt.Sprintf("%v (%s)", d.ID(), stateOf(d)))
	}
	return &clierr.Error{Hint: "select one with --id",
		Message: fmt.Sprintf("%d topics are named %s: %s", len(named), name,
			strings.Join(choices, ", "))}
}

// readTopic reads the manifests of a topic, for a command that only reads.
func (s *session) readTopic(t *task.Task, name, id string) (
	d tiered.Directory, partitions []tiered.Partition, err error) {
	// A lost owner object must not make the records inaccessible, if the user has chosen the store.
	_, unowned := s.checkOwner(t)
	if unowned != nil && (!s.urlGiven || !tiered.IsDamage(unowned)) {
		return d, nil, unowned
	}
	if d, err = s.findTopic(t, name, id, preferCurrent); err != nil {
		if unowned != nil {
			err = unowned
		}
		return d, nil, err
	}
	if unowned != nil {
		fmt.Fprintf(s.c.Err, "warning: %s\n", s.describeUnowned(unowned))
	}
	if d.Topic.State == remote.Purging {
		return d, nil, fmt.Errorf("%v is being purged, so its records are no longer available", d)
	} else if d.Err != nil {
		fmt.Fprintf(s.c.Err, "warning: partitions without objects may be omitted: %v\n", d.Err)
	}
	partitions, err = tiered.Partitions(t, s.bucket, d)
	return d, partitions, err
}
