package membership

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// metaPropertiesName is the file that identifies a log directory. It has Kafka's name and format,
// so that either broker can use the directory.
const metaPropertiesName = "meta.properties"

// metaPropertiesBytesMax limits the size of the file, which has only a few lines.
const metaPropertiesBytesMax = 64 << 10

// dataOnlyProperty marks a directory that was formatted while another one held the metadata log.
const dataOnlyProperty = membershipPrefix + "data.only"

// MetaProperties identify a log directory. Source: Kafka, MetaProperties v1.
type MetaProperties struct {
	ClusterID   string
	DirectoryID kafka.TopicID
	nodeID      kafka.BrokerID
	dataOnly    bool
	// member is current on shard 0 only. Text is the file as it was at startup.
	member membership
	text   string
}

// formattedByKafka reports whether kafka-storage has written the file: it adds a date comment.
func (m *MetaProperties) formattedByKafka() bool {
	return !strings.HasPrefix(m.text, "#\ncluster.id=")
}

// ErrMetaProperties is wrapped by errors about a missing, invalid or mismatched meta.properties.
var ErrMetaProperties = errors.New("cannot use the log directory's meta.properties")

// readMetaProperties reads the file of one of this node's directories. The error wraps
// env.ErrNotExist if there is none.
func readMetaProperties(t *task.Task, disk env.Disk, nodeID kafka.BrokerID) (MetaProperties,
	error) {
	file, err := disk.Open(metaPropertiesName)
	if err != nil {
		return MetaProperties{}, fmt.Errorf("open %s: %w", metaPropertiesName, err)
	}
	defer file.Close()
	if file.Size() > metaPropertiesBytesMax {
		return MetaProperties{}, fmt.Errorf("%w: it is %d bytes long", ErrMetaProperties, file.Size())
	}
	text := make([]byte, file.Size())
	n, err := file.ReadAt(t, text, 0)
	if err != nil {
		return MetaProperties{}, fmt.Errorf("read %s: %w", metaPropertiesName, err)
	}
	m, err := parseMetaProperties(string(text[:n]))
	if err != nil {
		return m, err
	}
	if m.nodeID != nodeID {
		settings := ""
		if len(m.member.peers) > 0 {
			settings = " and its cluster settings (--config or --join)"
		}
		return m, fmt.Errorf("%w: it belongs to node.id %d, and this node is %d; "+
			"give this node its own log.dirs, or start it with --node.id %d%s",
			ErrMetaProperties, m.nodeID, nodeID, m.nodeID, settings)
	}
	return m, nil
}

// checkUnused rejects a directory that has a metadata log but no meta.properties. A new cluster
// would otherwise adopt another cluster's data.
func checkUnused(disk env.Disk) error {
	entries, err := disk.List("")
	if err != nil {
		return fmt.Errorf("list the log directory: %w", err)
	}
	for _, entry := range entries {
		if entry.Name == log.DirName(kafka.MetadataTopic, 0) {
			return fmt.Errorf("%w: it is missing, but the directory has data; restore the file or use "+
				"another directory", ErrMetaProperties)
		}
	}
	return nil
}

func newMetaProperties(clusterID string, id kafka.TopicID, nodeID kafka.BrokerID) MetaProperties {
	return MetaProperties{ClusterID: clusterID, DirectoryID: id, nodeID: nodeID, text: fmt.Sprintf(
		"#\ncluster.id=%s\ndirectory.id=%s\nnode.id=%d\nversion=1\n", clusterID, id, nodeID)}
}

func writeMetaProperties(t *task.Task, disk env.Disk, text string) error {
	err := env.ReplaceFile(t, disk, metaPropertiesName, metaPropertiesName+".tmp", []byte(text))
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", metaPropertiesName, err)
	}
	return nil
}

// randomID returns a random UUID that Kafka does not reserve and that has no leading dash, which
// would look like a flag. Source: Kafka, Uuid.randomUuid.
func randomID(random env.Random) kafka.TopicID {
	for {
		var id kafka.TopicID
		high, low := random.Uint64(), random.Uint64()
		for i := range 8 {
			id[i], id[8+i] = byte(high>>(8*i)), byte(low>>(8*i))
		}
		id[6] = id[6]&0x0f | 0x40 // version 4
		id[8] = id[8]&0x3f | 0x80 // IETF variant
		if !id.IsZero() && id.String()[0] != '-' {
			return id
		}
	}
}

func parseMetaProperties(text string) (MetaProperties, error) {
	m := MetaProperties{text: text}
	properties, err := config.ParseProperties(text)
	if err != nil {
		return m, fmt.Errorf("%w: %w", ErrMetaProperties, err)
	}
	values := map[string]string{}
	for _, p := range properties {
		values[p.Key] = p.Value // the last value wins, as in Java
	}
	if values["version"] != "1" {
		return m, fmt.Errorf("%w: version is %q, not 1", ErrMetaProperties, values["version"])
	}
	m.ClusterID = values["cluster.id"]
	if m.ClusterID == "" {
		return m, fmt.Errorf("%w: cluster.id is missing", ErrMetaProperties)
	}
	id, err := strconv.ParseInt(values["node.id"], 10, 32)
	if err != nil || id < 0 {
		return m, fmt.Errorf("%w: node.id is %q, not a non-negative integer",
			ErrMetaProperties, values["node.id"])
	}
	m.nodeID, m.dataOnly = kafka.BrokerID(id), values[dataOnlyProperty] == "true"
	if m.DirectoryID, err = kafka.ParseTopicID(values["directory.id"]); err != nil {
		return m, fmt.Errorf("%w: directory.id: %w", ErrMetaProperties, err)
	}
	if m.member, err = parseMembership(values); err != nil {
		return m, fmt.Errorf("%w: %s*: %w", ErrMetaProperties, membershipPrefix, err)
	}
	return m, nil
}
