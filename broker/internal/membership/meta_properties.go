package membership

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/nodefile"
	"odradek/core/task"
	"odradek/replica/storage"
)

// metaPropertiesName is the file that identifies a log directory. It has Kafka's name and format,
// so that either broker can use the directory.
const metaPropertiesName = "meta.properties"

// metaPropertiesBytesMax limits the size of the file, which has only a few lines.
const metaPropertiesBytesMax = 64 << 10

// dataOnlyProperty marks a directory that was formatted while another one held the metadata log.
const dataOnlyProperty = membershipPrefix + "data.only"

// checksumProperty holds the file's checksum.
const checksumProperty = membershipPrefix + "checksum"

// MetaProperties identify a log directory. Source: Kafka, MetaProperties v1.
type MetaProperties struct {
	ClusterID   string
	DirectoryID kafka.TopicID
	nodeID      kafka.BrokerID
	dataOnly    bool
	// member is up to date only on shard 0. text is the file's content at startup.
	member membership
	text   string
}

// formattedByKafka reports whether the file was written by kafka-storage, which adds a date
// comment.
func (p *MetaProperties) formattedByKafka() bool {
	return !strings.HasPrefix(p.text, "#\ncluster.id=")
}

// ErrMetaProperties is wrapped by errors about a missing, invalid or mismatched meta.properties.
var ErrMetaProperties = errors.New("cannot use the log directory's meta.properties")

// readMetaProperties reads the file of one of this node's directories. The error wraps
// env.ErrNotExist if there is none.
func (m *Member) readMetaProperties(t *task.Task, d *storage.Dir) (MetaProperties, error) {
	found, err := nodefile.Read(t, d.Disk, metaPropertiesName, metaPropertiesBytesMax+1)
	if err != nil {
		return MetaProperties{}, err
	}
	nodeID := m.Node.NodeID
	text, _ := textsum.Verify(found)
	props, err := parseMetaProperties(string(text))
	if edited, err := parseMetaProperties(string(found)); err == nil && edited.nodeID == nodeID &&
		props.nodeID != nodeID {
		props, text = edited, found // the mismatch is a deliberate edit of node.id, not a bit flip
	}
	if err != nil {
		return props, fmt.Errorf("%w; restore the file from a backup, or replace it with the lines "+
			"version=1, node.id=%d, directory.id=%s and the cluster.id of another node or log directory "+
			"(any value if there is none)", err, nodeID, randomID(m.World.Random.Fork("id of "+d.Path)))
	}
	d.NoteChecksum(metaPropertiesName, found)
	m.metaFile(d).Expect(found, sealProperties(string(text)))
	if props.nodeID != nodeID {
		settings := ""
		if len(props.member.peers) > 0 {
			settings = " and its cluster settings (--config or --join)"
		}
		return props, fmt.Errorf("%w: it belongs to node.id %d, and this node is %d; "+
			"give this node its own log.dirs, or start it with --node.id %d%s",
			ErrMetaProperties, props.nodeID, nodeID, props.nodeID, settings)
	}
	return props, nil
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

// metaFile returns the meta.properties of a directory.
func (m *Member) metaFile(d *storage.Dir) *nodefile.File {
	if m.metaFiles[d.Disk] == nil {
		m.metaFiles[d.Disk] = d.NodeFile(metaPropertiesName, ".tmp")
	}
	return m.metaFiles[d.Disk]
}

// sealProperties adds a new checksum before directory.id. A truncation that removes the checksum
// also removes that required key, and is therefore detected.
func sealProperties(text string) []byte {
	sealed, sum := "", checksumProperty+"="+textsum.Placeholder+"\n"
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "directory.id") {
			sealed, sum = sealed+sum, ""
		}
		if !strings.HasPrefix(line, checksumProperty) {
			sealed += line
		}
	}
	return textsum.Seal([]byte(sealed))
}

func writeMetaProperties(t *task.Task, file *nodefile.File, text string) error {
	if err := file.Write(t, sealProperties(text)); err != nil {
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
	props := MetaProperties{text: text}
	if len(text) > metaPropertiesBytesMax {
		return props, fmt.Errorf("%w: it exceeds %d bytes", ErrMetaProperties, metaPropertiesBytesMax)
	}
	properties, err := config.ParseProperties(text)
	if err != nil {
		return props, fmt.Errorf("%w: %w", ErrMetaProperties, err)
	}
	values := map[string]string{}
	for _, p := range properties {
		values[p.Key] = p.Value // the last value wins, as in Java
	}
	if values["version"] != "1" {
		return props, fmt.Errorf("%w: version is %q, not 1", ErrMetaProperties, values["version"])
	}
	props.ClusterID = values["cluster.id"]
	if props.ClusterID == "" {
		return props, fmt.Errorf("%w: cluster.id is missing", ErrMetaProperties)
	}
	id, err := strconv.ParseInt(values["node.id"], 10, 32)
	if err != nil || id < 0 {
		return props, fmt.Errorf("%w: node.id is %q, not a non-negative integer",
			ErrMetaProperties, values["node.id"])
	}
	props.nodeID, props.dataOnly = kafka.BrokerID(id), values[dataOnlyProperty] == "true"
	if props.DirectoryID, err = kafka.ParseTopicID(values["directory.id"]); err != nil {
		return props, fmt.Errorf("%w: directory.id: %w", ErrMetaProperties, err)
	}
	if props.member, err = parseMembership(values); err != nil {
		return props, fmt.Errorf("%w: %s*: %w", ErrMetaProperties, membershipPrefix, err)
	}
	return props, nil
}
