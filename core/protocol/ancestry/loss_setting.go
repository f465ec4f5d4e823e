package ancestry

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
)

const (
	// lossPrefix begins the name of the hidden cluster-wide broker config with a PartitionLosses.
	lossPrefix    = "remote.storage.losses."
	pendingSuffix = " pending"
	// lossesMax keeps a PartitionLosses within the size of a config value.
	lossesMax = 512
)

// IsHidden reports whether a broker config is one that clients can neither see nor change.
func IsHidden(name string) bool { return name == Setting || strings.HasPrefix(name, lossPrefix) }

// PartitionLosses is what the controller stores about a partition's losses.
type PartitionLosses struct {
	// Losses are in the order of their acceptance.
	Losses []Loss
	// Pending is set until a leader has continued the partition at TailEnd.
	Pending bool
}

// LossSetting returns the name of the config with a partition's losses.
func LossSetting(id kafka.TopicPartition) string {
	return fmt.Sprintf("%s%v.%d", lossPrefix, id.Topic, id.Partition)
}

// LossesOf returns a partition's losses from the cluster-wide broker configs.
func LossesOf(settings interface{ Get(string) (string, bool) },
	id kafka.TopicPartition) PartitionLosses {
	value, _ := settings.Get(LossSetting(id))
	value, pending := strings.CutSuffix(value, pendingSuffix)
	data, err := base64.RawStdEncoding.DecodeString(value)
	if err != nil {
		return PartitionLosses{}
	}
	losses, err := DecodeLosses(data)
	if err != nil {
		return PartitionLosses{}
	}
	return PartitionLosses{Losses: losses, Pending: pending}
}

// SettingValue returns the value of the partition's LossSetting.
func (p *PartitionLosses) SettingValue() string {
	value := base64.RawStdEncoding.EncodeToString(EncodeLosses(p.Losses))
	if p.Pending {
		value += pendingSuffix
	}
	return value
}

// Add adds a loss, unless it is known. If there are too many, one range replaces the oldest two.
func (p *PartitionLosses) Add(l Loss) {
	if slices.Contains(p.Losses, l) {
		return
	}
	p.Losses = append(p.Losses, l)
	if len(p.Losses) <= lossesMax {
		return
	}
	dropped, kept := p.Losses[0], &p.Losses[1]
	kept.Start = min(kept.Start, dropped.Start)
	kept.End = max(kept.End, dropped.End)
	kept.Tail = kept.Tail || dropped.Tail
	p.Losses = p.Losses[1:]
}

// TailEnd returns the offset at which the partition has last continued after losing all replicas,
// or 0.
func (p *PartitionLosses) TailEnd() (end kafka.Offset) {
	for _, l := range p.Losses {
		if l.Tail {
			end = max(end, kafka.Offset(l.End))
		}
	}
	return end
}
