package storage

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// addIDFlag adds --id to a command whose argument is a topic.
func addIDFlag(command *cobra.Command) *kafka.TopicID {
	id := new(kafka.TopicID)
	command.Flags().Var((*idValue)(id), "id", "the topic's `ID`, if several topics have its name")
	safety.Once(command, "id")
	return id
}

// idValue is a pflag.Value. It rejects an empty text, which an unset shell variable would give.
type idValue kafka.TopicID

func (*idValue) Type() string { return "string" }

func (v *idValue) String() string {
	if id := kafka.TopicID(*v); !id.IsZero() {
		return id.String()
	}
	return ""
}

func (v *idValue) Set(text string) error {
	id, err := kafka.ParseTopicID(text)
	if *v = idValue(id); err != nil || id.IsZero() {
		return cli.Usagef("--id %q is not a topic ID; `odradek remote list` shows them", text)
	}
	return nil
}

// ambiguity says what to do if several directories have a topic's name.
type ambiguity int

const (
	// preferCurrent selects the cluster's topic, or else the only live one.
	preferCurrent ambiguity = iota
	neverGuess
)

// findTopic returns the directory of a topic. id may be zero. A directory whose topic object is or
// was unreadable has no name, so only its ID or the cluster can select it.
func (s *bucketSession) findTopic(t *task.Task, name string, id kafka.TopicID, rule ambiguity) (
	d tiered.Directory, err error) {
	prefix, wanted := "", name
	if !id.IsZero() {
		prefix, wanted = remote.TopicPrefix(id), name+" with ID "+id.String()
	}
	all, err := tiered.Directories(t, s.bucket)
	if err != nil {
		return d, err
	}
	var named, current, live []tiered.Directory
	inCluster := s.prefixInCluster(name)
	for _, d := range all {
		isCurrent := d.Prefix == inCluster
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
		return d, &cli.Error{Message: fmt.Sprintf("%s has no topic %s", s.url, wanted),
			Hint: "`odradek remote list` shows the topics"}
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

// prefixInCluster returns the directory of the cluster's topic, or "".
func (s *bucketSession) prefixInCluster(name string) string {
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
	return &cli.Error{Hint: "select one with --id",
		Message: fmt.Sprintf("%d topics are named %s: %s", len(named), name,
			strings.Join(choices, ", "))}
}

// readTopic reads the manifests of a topic, for a command that only reads.
func (s *bucketSession) readTopic(t *task.Task, name string, id kafka.TopicID) (
	d tiered.Directory, partitions []tiered.Partition, err error) {
	// A lost owner object must not make the records inaccessible, if the user has chosen the store.
	_, unowned := s.checkOwner(t)
	if unowned != nil && (!s.urlGiven || !tiered.IsCorruption(unowned)) {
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

// warnOfEmpty names the partitions of which the store has nothing.
func (s *bucketSession) warnOfEmpty(name string, partitions []tiered.Partition) {
	var empty []kafka.Partition
	for _, p := range partitions {
		if p.Err == nil && p.Manifest.End == 0 {
			empty = append(empty, p.ID.Partition)
		}
	}
	if len(empty) > 0 {
		fmt.Fprintln(s.c.Err, "warning:", tiered.DescribeEmpty(name, empty))
	}
}
