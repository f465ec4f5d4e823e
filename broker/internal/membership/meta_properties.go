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

// MetaProperties identify a log directory. Source: Kafka, MetaProperties v1.
type MetaProperties struct {
	ClusterID   string
	DirectoryID kafka.TopicID
	nodeID      kafka.BrokerID
	// member is current on shard 0 only. Text is the file as it was at startup.
	member membership
	text   string
}

// formattedByKafka reports whether kafka-storage has written the file: it adds a date comment.
func (m *MetaProperties) formattedByKafka() bool {
	return !strings.HasPrefix(m.text, "#\ncluster.id=")
}

// Identify loads or creates the identity of the log directory, before its logs are recovered.
func (s *Member) Identify(t *task.Task, clusterID string) (MetaProperties, error) {
	m, err := loadMetaProperties(t, s.World, s.Node.NodeID,
		func() (string, membership, error) { return s.chooseCluster(t, clusterID) })
	s.identity = m
	if err == nil {
		err = s.checkRecordedPeers(m.member)
	}
	if err == nil && m.formattedByKafka() {
		err = log.AdoptFormatted(t, s.World.Disk)
	}
	return m, err
}

// ErrMetaProperties is wrapped by errors about a missing, invalid or mismatched meta.properties.
var ErrMetaProperties = errors.New("cannot use the log directory's meta.properties")

// loadMetaProperties reads the file, or creates it in a new directory with the result of clusterID.
// An empty ID is replaced by a random one.
func loadMetaProperties(t *task.Task, w *env.World, nodeID kafka.BrokerID,
	clusterID func() (string, membership, error)) (MetaProperties, error) {
	file, err := w.Disk.Open(metaPropertiesName)
	if errors.Is(err, env.ErrNotExist) {
		if err := checkUnused(w.Disk); err != nil {
			return MetaProperties{}, err
		}
		id, member, err := clusterID()
		if err != nil {
			return MetaProperties{}, err
		}
		return createMetaProperties(t, w, nodeID, id, member)
	}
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

func createMetaProperties(
	t *task.Task, w *env.World, nodeID kafka.BrokerID, clusterID string, member membership,
) (MetaProperties, error) {
	ids := w.Random.Fork("cluster and directory ids")
	m := MetaProperties{ClusterID: randomID(ids).String(), DirectoryID: randomID(ids), nodeID: nodeID}
	if clusterID != "" {
		m.ClusterID = clusterID
	}
	m.member = member
	m.text = fmt.Sprintf("#\ncluster.id=%s\ndirectory.id=%s\nnode.id=%d\nversion=1\n",
		m.ClusterID, m.DirectoryID, m.nodeID)
	return m, writeMetaProperties(t, w.Disk, m.text+member.String())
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
	m.nodeID = kafka.BrokerID(id)
	if m.DirectoryID, err = kafka.ParseTopicID(values["directory.id"]); err != nil {
		return m, fmt.Errorf("%w: directory.id: %w", ErrMetaProperties, err)
	}
	if m.member, err = parseMembership(values); err != nil {
		return m, fmt.Errorf("%w: %s*: %w", ErrMetaProperties, membershipPrefix, err)
	}
	return m, nil
}
