package janitor

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"time"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/remote"
	"odradek/core/task"
)

// backupState is what a term knows about its generation's backup.
type backupState struct {
	// stale is set if the metadata or a topic's state has changed since the latest backup was built.
	stale bool
	// listsNone is set if the stored backup is known to list no tiered topic. Until then, it is
	// updated even if none is left, so that a restore does not take a purged topic for a lost one.
	listsNone bool
	// digest identifies the contents that the term has stored, and is zero after a failure.
	digest [sha256.Size]byte
	// notBefore limits the rate of backups.
	notBefore kafka.Instant
	failure   failure
	sealer    *remote.Sealer
	warned    bool
	old       oldBackups
}

// updateBackup uploads the backup if it has changed, and returns when to call it again.
func (m *term) updateBackup(t *task.Task) (due kafka.Instant) {
	b, img := &m.backup, m.image()
	if img == nil || !b.stale || b.listsNone && !m.hasStoredTopics(img) {
		b.failure = failure{}
		return kafka.Never
	}
	if due = max(b.notBefore, b.failure.retryAt); t.Now() < due {
		return due
	}
	if m.rewound == m.owner.Generation {
		return t.Now().Plus(retryPauseMin)
	}
	err := m.uploadBackup(t, img)
	if m.note(&b.failure, err); err != nil {
		b.digest, b.listsNone = [sha256.Size]byte{}, false
		return b.failure.retryAt
	}
	b.stale = false
	b.notBefore = t.Now().Plus(m.backupPause())
	return kafka.Never
}

// backupPause is the least time between backups. It keeps them as recent as the records.
func (m *term) backupPause() time.Duration {
	ms := m.Node.Remote.TaskIntervalMs
	if window := m.Node.Remote.LossWindowMs; window >= 0 {
		ms = min(ms, window/3)
	}
	return min(kafka.Milliseconds(ms), waitMax)
}

func (m *term) uploadBackup(t *task.Task, img *image.Image) error {
	var backup remote.Backup
	var secrets remote.Secrets
	var digest [sha256.Size]byte
	view := controller.ViewOf(m.Context).At(img)
	stored := m.inventory(img)
	m.World.OnWorker(t, func() {
		backup, secrets = collect(view, stored)
		text, err := json.Marshal([]any{backup, secrets})
		assert.That(err == nil, "a backup has only plain fields")
		digest = sha256.Sum256(text)
	})
	if digest == m.backup.digest {
		return nil
	}
	if err := m.seal(t, view, &backup, &secrets); err != nil {
		return err
	}
	old, err := m.bucket.Backup(t, m.owner.Generation)
	switch err = m.confirm(t, remote.BackupKey(m.owner.Generation), err); {
	case err != nil && !isLost(err):
		return err
	case m.image() == nil || err == nil && m.contradicts(old.Metadata):
		return m.rewind()
	case len(old.Tiered) == 0 && !m.hasStoredTopics(img):
		m.backup.listsNone = true
		return nil
	}
	backup.Version, backup.Metadata = old.Version, positionOf(img, m.owner.Generation)
	if err := m.bucket.SwapBackup(t, &backup); err != nil {
		return err
	}
	m.backup.digest, m.backup.listsNone = digest, len(backup.Tiered) == 0
	return nil
}

// inventory returns a backup with the topics that are known to have a topic object in this
// generation. A Deleted mirror counts, because it is kept for as long as any topic can be restored.
func (m *term) inventory(img *image.Image) (b remote.Backup) {
	for _, d := range m.directories {
		switch topic := &d.topic; {
		case d.derived || topic.Generation != m.owner.Generation || topic.State == remote.Purging:
		case img.TopicByID(kafka.TopicID(topic.ID)) == nil:
		case topic.Name == kafka.ConsumerOffsetsTopic:
			b.Mirror = topic.ID
		case topic.Name == kafka.ShareGroupStateTopic:
			b.QueueMirror = topic.ID
		case m.isStored(img, kafka.TopicID(topic.ID)):
			b.Tiered = append(b.Tiered, remote.TieredTopic{ID: topic.ID, Name: topic.Name})
		}
	}
	return b
}

// seal adds the encrypted secrets to a backup, or their counts if there is no key.
func (m *term) seal(t *task.Task, view controller.View, backup *remote.Backup,
	secrets *remote.Secrets) (err error) {
	if len(secrets.Credentials)+len(secrets.Configs) == 0 {
		return nil
	}
	passphrase, _, _ := view.Layers().BrokerValue(config.RemoteEncryptionKey)
	if passphrase == "" {
		backup.OmittedCredentials, backup.OmittedConfigs = len(secrets.Credentials), len(secrets.Configs)
		if !m.backup.warned {
			m.backup.warned = true
			m.World.Log.Warn("the metadata backup in remote storage omits credentials and passwords",
				"remedy", "to include them, set "+config.RemoteEncryptionKey+" on all controllers")
		}
		return nil
	}
	sealer := m.backup.sealer
	salt := binary.BigEndian.AppendUint64([]byte(m.ClusterID), m.bucket.Random.Uint64())
	iterations := m.World.Limit("iterations of the backup's key", 1, remote.SealIterations)
	m.World.OnWorker(t, func() {
		if sealer == nil {
			sealer, err = remote.NewSealer(passphrase, salt, iterations)
		}
		if err == nil {
			backup.Sealed = sealer.Seal(secrets)
		}
	})
	m.backup.sealer = sealer
	return err
}

// collect adds the metadata to an inventory. It runs on a worker thread.
func collect(view controller.View, b remote.Backup) (_ remote.Backup, secrets remote.Secrets) {
	img := view.Image
	b.ClusterID, b.NextProducerID = view.ClusterID, img.NextProducerID()
	b.Restore = ancestry.FromSettings(img.Config(image.ClusterResource()))
	stored := map[string]bool{}
	for _, topic := range b.Tiered {
		stored[topic.Name] = true
	}
	for topic := range img.Topics() {
		if !controller.IsInternal(topic.Name) && !view.IsTiered(topic.Name) && !stored[topic.Name] {
			d := describe(img, topic.ID)
			b.Topics = append(b.Topics, remote.BackupTopic{ID: d.ID, Name: d.Name, Configs: d.Configs,
				Partitions: d.Partitions, ReplicationFactor: d.ReplicationFactor, Ancestors: d.Ancestors})
		}
	}
	for r, settings := range img.Configs() {
		isDefault := r == image.ClusterResource()
		if !isDefault && r.Type != record.GroupResource && r.Type != record.ClientMetricsResource {
			continue
		}
		for _, e := range settings.Entries() {
			c := remote.Config{ResourceType: int8(r.Type), Resource: r.Name, Name: e.Name, Value: e.Value}
			switch {
			case isDefault && (e.Name == config.RemoteStorageInUse || ancestry.IsHidden(e.Name) ||
				e.Name == config.RemoteStorageEndedTopics): // a restored cluster records its own
			case isDefault && (e.Name == healingconfig.Pause || e.Name == healingconfig.DrainedBrokers ||
				e.Name == healingconfig.ExcludedBrokers): // a restored cluster has other brokers
			case isDefault && isSensitive(e.Name):
				secrets.Configs = append(secrets.Configs, c)
			default:
				b.Configs = append(b.Configs, c)
			}
		}
	}
	for e := range img.ACLs().From(acl.Entry{}) {
		b.ACLs = append(b.ACLs, remote.ACL{ResourceType: int8(e.Resource), Resource: e.Name,
			PatternType: int8(e.Type), Principal: e.Principal, Host: e.Host,
			Operation: int8(e.Operation), Permission: int8(e.Permission)})
	}
	for q := range img.Quotas() {
		quota := remote.Quota{Name: q.Name, Bits: uint64(q.Value)}
		for _, e := range q.Entity {
			quota.Entity = append(quota.Entity, remote.QuotaEntity(e))
		}
		b.Quotas = append(b.Quotas, quota)
	}
	for c := range img.Credentials() {
		secrets.Credentials = append(secrets.Credentials, remote.Credential{User: c.Name,
			Mechanism: c.Mechanism, Iterations: c.Iterations, Salt: c.Salt, StoredKey: c.StoredKey,
			ServerKey: c.ServerKey})
	}
	return b, secrets
}

// isSensitive reports whether a broker setting may be a secret. As in Kafka, an unknown one may.
func isSensitive(name string) bool {
	definition, known := config.Broker(name)
	if !known {
		definition, known = config.Dynamic(name)
	}
	return !known || definition.Type == config.Password
}
