package snapshot

import (
	"cmp"
	"slices"
	"strings"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// checkTopicIndexes recomputes what an image derives from its topics.
func checkTopicIndexes(img *image.Image) (err error) {
	var topics, partitions, tiered int
	replicas := map[kafka.BrokerID]int{}
	firstNames := map[string]string{}
	for topic := range img.Topics() {
		topics++
		for _, p := range topic.Partitions() {
			partitions++
			for _, id := range p.Replicas {
				replicas[id]++
			}
		}
		if config.IsTiered(img.Config(image.TopicResource(topic.Name))) {
			tiered++
		}
		dotted := strings.ReplaceAll(topic.Name, "_", ".")
		if strings.Contains(dotted, ".") && firstNames[dotted] == "" {
			firstNames[dotted] = topic.Name
		}
		colliding, _ := img.Colliding(topic.Name)
		err = cmp.Or(err, same("Colliding", firstNames[dotted], colliding),
			same("TopicByID", topic, img.TopicByID(topic.ID)))
	}
	for b := range img.Brokers() {
		err = cmp.Or(err, same("ReplicaCount", replicas[b.ID], img.ReplicaCount(b.ID)))
	}
	return cmp.Or(err,
		same("the length of TopicsByID", topics, len(slices.Collect(img.TopicsByID()))),
		same("PartitionCount", partitions, img.PartitionCount()),
		same("TieredTopicCount", tiered, img.TieredTopicCount()))
}

// checkAccessIndexes recomputes what an image derives from its ACLs and tokens.
func checkAccessIndexes(img *image.Image) (err error) {
	principalOf := map[record.UUID]string{}
	aclsOf, tokensOf := map[string]int{}, map[string]int{}
	hasNetworks := false
	for entry := range img.Access() {
		switch r := entry.(type) {
		case *record.AccessControlEntryRecord:
			principalOf[r.ID] = r.Principal
			aclsOf[r.Principal]++
			hasNetworks = hasNetworks || acl.IsNetwork(r.Host)
		case *record.DelegationTokenRecord:
			tokensOf[r.Requester]++
		}
	}
	for token := range img.Tokens() {
		err = cmp.Or(err, same("TokenCount", tokensOf[token.Requester], img.TokenCount(token.Requester)))
	}
	index := img.ACLs()
	for entry := range index.From(acl.Entry{}) {
		err = cmp.Or(err, same("the principal of an ACL", principalOf[entry.ID], entry.Principal))
		if count, unchecked := aclsOf[entry.Principal]; unchecked {
			delete(aclsOf, entry.Principal)
			listed := slices.Collect(index.OfPrincipal(entry.Principal))
			err = cmp.Or(err, same("the length of OfPrincipal", count, len(listed)))
		}
	}
	return cmp.Or(err, same("the number of ACLs", len(principalOf), index.Len()),
		same("HasNetworks", hasNetworks, index.HasNetworks()))
}
