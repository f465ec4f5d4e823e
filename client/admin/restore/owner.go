package restore

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/tiered"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// witnessesMax limits the witnesses of each kind in a claim.
	witnessesMax = 16
	// conflictsMax limits the attempts at an object that a running cluster also writes.
	conflictsMax = 10
)

// ErrEmpty means that a bucket has neither an owner nor a topic.
var ErrEmpty = errors.New("the store has no tiered storage")

// Ownership is the relation between the bucket and the cluster.
type Ownership struct {
	ClusterID string
	// Previous is the owner that was found. It has no generation if it is missing or corrupt.
	Previous remote.Owner
	// Owned is set if the cluster needs no claim.
	Owned bool
	// Generation is the cluster's: that of Previous if Owned is set, and otherwise that of the claim.
	Generation int64

	client      *Client
	witnesses   []remote.ID
	directories []tiered.Directory
	backups     []int64
	metadata    *kmsg.MetadataResponse
	// announced is the ancestry that the cluster has.
	announced ancestry.Cluster
}

// Ownership reads the bucket's owner and topics, and the cluster's metadata. It fails with
// ErrEmpty, or if the cluster cannot restore.
func (c *Client) Ownership(t *task.Task) (o *Ownership, err error) {
	o = &Ownership{client: c}
	c.progressf("listing the topics in the store")
	if o.Previous, err = c.readOwner(t); err != nil {
		return nil, err
	}
	if o.directories, err = tiered.Directories(t, c.Bucket); err != nil {
		return nil, err
	}
	if o.Previous.Version == "" && len(o.directories) == 0 {
		return nil, ErrEmpty
	}
	if o.backups, err = c.Bucket.Backups(t); err != nil {
		return nil, err
	}
	if o.metadata, err = c.metadata(t); err != nil {
		return nil, err
	}
	report, err := ancestry.Read(o.metadata, nil)
	if err != nil {
		return nil, err
	}
	o.announced = report.Cluster
	id, err := c.identify(t, o.Previous)
	if err != nil {
		return nil, err
	} else if !id.supported {
		return nil, errUnsupported("broker")
	}
	o.ClusterID, o.witnesses = id.clusterID, slices.Clone(id.known[:min(len(id.known), witnessesMax)])
	for _, topic := range o.metadata.Topics[:min(len(o.metadata.Topics), witnessesMax)] {
		o.witnesses = append(o.witnesses, topic.TopicID)
	}
	o.Generation = slices.Max(append([]int64{o.Previous.Generation}, o.backups...))
	for _, d := range o.directories {
		o.Generation = max(o.Generation, d.Topic.Generation)
	}
	o.Owned = true
	if o.Generation > o.Previous.Generation || !id.owns {
		o.Renew()
	}
	return o, nil
}

// readOwner returns an owner that has at most a Version if the object is lost.
func (c *Client) readOwner(t *task.Task) (remote.Owner, error) {
	owner, err := c.Bucket.Owner(t)
	if isLost(err) {
		return remote.Owner{Version: owner.Version}, nil
	}
	return owner, err
}

// isLost reports whether an error means that an object's contents are gone.
func isLost(err error) bool { return tiered.IsCorruption(err) && !errors.Is(err, remote.ErrFormat) }

// identity is what a cluster responds to an owner's witnesses.
type identity struct {
	clusterID string
	// known has the cluster's directories, and its topics among the witnesses.
	known           []remote.ID
	supported, owns bool
}

func (c *Client) identify(t *task.Task, owner remote.Owner) (id identity, err error) {
	q := kmsg.NewPtrDescribeClusterRequest()
	remote.WriteWitnesses(&q.UnknownTags, owner.Witnesses)
	err = call(t, c, q, func(r *kmsg.DescribeClusterResponse) error {
		id.clusterID = r.ClusterID
		id.known, id.supported = remote.ReadWitnesses(&r.UnknownTags)
		return codeError(r.ErrorCode, r.ErrorMessage)
	})
	id.owns = owner.Is(id.clusterID, func(w remote.ID) bool { return slices.Contains(id.known, w) })
	return id, wrap(err, "describe the cluster")
}

// IsOwner reports whether the cluster is an owner, and not only one with the same cluster ID.
func (c *Client) IsOwner(t *task.Task, owner remote.Owner) (bool, error) {
	id, err := c.identify(t, owner)
	return id.owns, err
}

func errUnsupported(role string) error {
	return fmt.Errorf("the %s runs Apache Kafka, or a release of Odradek before 0.6; "+
		"upgrade all nodes", role)
}

// Renew makes Claim start a new generation even if the cluster is the owner. That fences the
// clusters which run on copies of its disks.
func (o *Ownership) Renew() {
	if o.Owned {
		o.Owned, o.Generation = false, o.Generation+1
	}
}

// Fencing describes the effect of a claim on another cluster.
func (o *Ownership) Fencing() string {
	if o.announced.Rehearsal {
		return "this is a rehearsal, so it takes over only the scratch store"
	}
	who := "its unknown owner"
	switch {
	case o.Previous.ClusterID == o.ClusterID:
		who = "another cluster with the same ID, " + o.ClusterID
	case o.Previous.Generation > 0:
		who = "cluster " + o.Previous.ClusterID
	}
	return fmt.Sprintf("this takes the store from %s. If that cluster is still running, it is "+
		"FENCED: none of its topics can upload any more, and its disks will fill. It can never take a "+
		"restored topic back", who)
}

// Claim makes the cluster the owner, with the given topics as further witnesses. If it already is,
// Claim only checks that this has not changed.
func (o *Ownership) Claim(t *task.Task, topics ...remote.ID) error {
	b := o.client.Bucket
	probe := fmt.Sprintf("restore-%016x", b.Random.Uint64())
	if err := b.Probe(t, probe); err != nil {
		return err
	}
	_ = b.Delete(t, "probes/"+probe) // a leftover is harmless
	for attempt := 1; ; attempt++ {
		current, err := o.client.readOwner(t)
		switch {
		case err != nil:
			return err
		case current.Generation != o.Previous.Generation || current.ClusterID != o.Previous.ClusterID:
			return fmt.Errorf("claim the store: cluster %s has just claimed it in generation %d; "+
				"if that is intended, run the command again", current.ClusterID, current.Generation)
		case o.Owned:
			return nil
		}
		err = b.SwapOwner(t, &remote.Owner{ClusterID: o.ClusterID, Generation: o.Generation,
			Witnesses: slices.Concat(o.witnesses, topics[:min(len(topics), witnessesMax)]),
			Version:   current.Version})
		if !errors.Is(err, env.ErrConflict) || attempt == conflictsMax {
			return err
		}
	}
}

// find returns the cluster's topic with a name, or nil.
func (o *Ownership) find(name string) *kmsg.MetadataResponseTopic {
	for i, topic := range o.metadata.Topics {
		if topic.Topic != nil && *topic.Topic == name {
			return &o.metadata.Topics[i]
		}
	}
	return nil
}

// existing returns the ID of the cluster's topic with a name.
func (o *Ownership) existing(name string) (id kafka.TopicID, exists bool) {
	if topic := o.find(name); topic != nil {
		return topic.TopicID, true
	}
	return id, false
}

// isCurrent reports whether this cluster was the last to write a directory.
func (o *Ownership) isCurrent(d tiered.Directory) bool {
	return o.Owned && d.Topic.Generation == o.Generation
}
