package image

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// The heap bytes of each kind of entry, without its strings. Those of topics, partitions and quotas
// include the indexes that a node's shards keep of them.
const (
	topicBytes      = 600
	partitionBytes  = 300
	resourceBytes   = 100
	settingBytes    = 64
	aclBytes        = 400
	credentialBytes = 250
	quotaBytes      = 500
	stringBytes     = 24
)

// Usage is the size of the metadata that clients create.
type Usage struct {
	// TopicBytes, ConfigBytes and AccessBytes estimate the memory that every node needs for topics
	// and partitions, for configurations, and for the records of Image.Access.
	TopicBytes, ConfigBytes, AccessBytes int
	// Groups counts the groups with a configuration, and GroupNameBytes the size of their names.
	Groups, GroupNameBytes int
	// Quotas counts the client quotas, and QuotaNameBytes the size of their entity names.
	Quotas, QuotaNameBytes int
	// Tokens counts the delegation tokens, including expired ones.
	Tokens int
}

// Usage returns the image's size, in constant time.
func (i *Image) Usage() Usage { return i.usage }

// ReplicaCount returns the number of replicas that are assigned to a broker, without a scan.
func (i *Image) ReplicaCount(id kafka.BrokerID) int {
	count, _ := tree.Get(i.replicas, id)
	return count
}

// TokenCount returns the number of a requester's delegation tokens, without a scan.
func (i *Image) TokenCount(requester string) int {
	count, _ := tree.Get(i.requesters, requester)
	return count
}

// The count methods add an entry if sign is 1, and subtract it if sign is -1.

func (i *Image) countReplicas(p *Partition, sign int) {
	if p == nil {
		return
	}
	for _, id := range p.Replicas {
		i.replicas = tree.Set(i.replicas, id, i.ReplicaCount(id)+sign)
	}
}

func (i *Image) countToken(entry record.Record, sign int) {
	token, ok := entry.(*record.DelegationTokenRecord)
	if !ok {
		return
	}
	i.usage.Tokens += sign
	if count := i.TokenCount(token.Requester) + sign; count > 0 {
		i.requesters = tree.Set(i.requesters, token.Requester, count)
	} else {
		i.requesters = tree.Delete(i.requesters, token.Requester)
	}
}

func (u *Usage) countTopic(t *Topic, sign int) {
	text := 4*len(t.Name) + len(t.Ancestry)
	u.TopicBytes += sign * (topicBytes + text + partitionBytes*len(t.partitions))
}

func (u *Usage) countConfig(r Resource, c *Config, sign int) {
	if len(c.entries) == 0 {
		return
	}
	bytes := resourceBytes + len(r.Name)
	for _, e := range c.entries {
		// Short values count alike, so that changing a number is not growth.
		bytes += settingBytes + len(e.Name) + max(len(e.Value), stringBytes)
	}
	u.ConfigBytes += sign * bytes
	if r.Type == record.GroupResource {
		u.Groups += sign
		u.GroupNameBytes += sign * len(r.Name)
	}
}

func (u *Usage) countAccess(entry record.Record, sign int) {
	bytes := 0
	switch r := entry.(type) {
	case *record.AccessControlEntryRecord:
		bytes = aclBytes + len(r.ResourceName) + len(r.Principal) + len(r.Host)
	case *record.UserScramCredentialRecord:
		bytes = credentialBytes + 2*len(r.Name) + len(r.Salt) + len(r.StoredKey) + len(r.ServerKey)
	case *record.DelegationTokenRecord:
		bytes = credentialBytes + len(r.Owner) + len(r.Requester)
		for _, renewer := range r.Renewers {
			bytes += stringBytes + len(renewer)
		}
	case *record.ClientQuotaRecord:
		names := 0
		for _, e := range r.Entity {
			if e.Name != nil {
				names += len(*e.Name)
			}
		}
		u.Quotas += sign
		u.QuotaNameBytes += sign * names
		bytes = quotaBytes + 2*names
	}
	u.AccessBytes += sign * bytes
}
