package remote

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/task"
)

const backupsPrefix = "backups/"

// BackupKey returns the key of a generation's Backup.
func BackupKey(generation int64) string {
	return backupsPrefix + strconv.FormatInt(generation, 10)
}

// Backup is the metadata that the restore of a whole cluster needs besides the tiered topics. Each
// generation has its own, so that of a lost cluster survives a claim. It may be outdated by the
// interval between uploads, or by an outage.
type Backup struct {
	ClusterID string `json:"cluster_id"`
	// Metadata.Generation is the backup's generation.
	Metadata Position `json:"metadata"`
	// Restore is the state of the latest restore into the cluster.
	Restore ancestry.Cluster `json:"restore,omitzero"`
	// Topics are neither in Tiered nor internal.
	Topics []BackupTopic `json:"topics"`
	// Tiered lists the live topics that are tiered or backed up, Mirror is the ID of
	// __consumer_offsets and QueueMirror that of __share_group_state, once they have a topic object.
	// They let a restore notice that a whole directory is lost.
	Tiered      []TieredTopic `json:"tiered,omitempty"`
	Mirror      ID            `json:"mirror,omitzero"`
	QueueMirror ID            `json:"queue_mirror,omitzero"`
	// Configs are those of groups, client metrics and the cluster-wide broker defaults.
	Configs []Config `json:"configs"`
	ACLs    []ACL    `json:"acls"`
	Quotas  []Quota  `json:"quotas"`
	// NextProducerID is the first producer ID that the controller had not allocated.
	NextProducerID kafka.ProducerID `json:"next_producer_id"`
	// Sealed is nil if there are no secrets, or if the controller had no encryption key. In the second
	// case, OmittedCredentials and OmittedConfigs count them.
	Sealed             *Sealed `json:"sealed,omitempty"`
	OmittedCredentials int     `json:"omitted_credentials,omitempty"`
	OmittedConfigs     int     `json:"omitted_configs,omitempty"`
	// Version is that of the stored object, or empty if there is none.
	Version env.ObjectVersion `json:"-"`
}

// BackupTopic defines a topic whose records are not in the bucket.
type BackupTopic struct {
	ID                ID                  `json:"id"`
	Name              string              `json:"name"`
	Partitions        int32               `json:"partitions"`
	ReplicationFactor int16               `json:"replication_factor"`
	Configs           map[string]string   `json:"configs"`
	Ancestors         []ancestry.Ancestor `json:"ancestors,omitempty"`
}

// TieredTopic names a topic that has a directory.
type TieredTopic struct {
	ID   ID     `json:"id"`
	Name string `json:"name"`
}

// Config is one setting of a resource. ResourceType is as in IncrementalAlterConfigs.
type Config struct {
	ResourceType int8   `json:"resource_type"`
	Resource     string `json:"resource"`
	Name         string `json:"name"`
	Value        string `json:"value"`
}

// ACL is an access control entry. The numbers are as in CreateAcls.
type ACL struct {
	ResourceType int8   `json:"resource_type"`
	Resource     string `json:"resource"`
	PatternType  int8   `json:"pattern_type"`
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	Operation    int8   `json:"operation"`
	Permission   int8   `json:"permission"`
}

// Quota is one client quota.
type Quota struct {
	Entity []QuotaEntity `json:"entity"`
	Name   string        `json:"name"`
	// Bits is the value, as from math.Float64bits.
	Bits uint64 `json:"bits,string"`
}

// QuotaEntity is an entity type and a name, which is nil for the default entity.
type QuotaEntity struct {
	Type string  `json:"type"`
	Name *string `json:"name"`
}

// Secrets is the part of a backup that is stored only in encrypted form.
type Secrets struct {
	Credentials []Credential `json:"credentials"`
	// Configs are passwords, and settings that Odradek does not know.
	Configs []Config `json:"configs"`
}

// Credential is a SCRAM credential as the metadata stores it. The salted password, which
// AlterUserScramCredentials takes, cannot be derived from it.
type Credential struct {
	User string `json:"user"`
	// Mechanism is 1 for SCRAM-SHA-256, and 2 for SCRAM-SHA-512.
	Mechanism  int8   `json:"mechanism"`
	Iterations int32  `json:"iterations"`
	Salt       []byte `json:"salt"`
	StoredKey  []byte `json:"stored_key"`
	ServerKey  []byte `json:"server_key"`
}

// Backups returns the generations that have a backup, in ascending order.
func (b *Bucket) Backups(t *task.Task) (generations []int64, err error) {
	err = b.List(t, backupsPrefix, false, func(e env.ObjectEntry) (bool, error) {
		if n, err := strconv.ParseInt(strings.TrimPrefix(e.Key, backupsPrefix), 10, 64); err == nil {
			generations = append(generations, n)
		}
		return true, nil
	})
	slices.Sort(generations)
	return generations, err
}

// Backup reads a generation's backup. It fails with env.ErrNotExist if there is none.
func (b *Bucket) Backup(t *task.Task, generation int64) (backup Backup, err error) {
	backup.Version, err = b.Read(t, BackupKey(generation), &backup)
	return backup, err
}

// SwapBackup replaces the object with backup.Version by backup, and updates backup.Version.
func (b *Bucket) SwapBackup(t *task.Task, backup *Backup) error {
	version, err := b.Swap(t, BackupKey(backup.Metadata.Generation), backup.Version, backup)
	if err == nil {
		backup.Version = version
	}
	return err
}

// SealIterations is the cost of deriving a key. Source: OWASP's advice for PBKDF2-HMAC-SHA256.
const SealIterations = 600_000

// ErrWrongKey means that secrets were sealed with another passphrase, or have been altered.
var ErrWrongKey = errors.New("the encryption key does not match the backup; use the value that " +
	"remote.storage.encryption.key had in the cluster that wrote it")

// Sealed is Secrets encrypted with AES-256-GCM, under a key from PBKDF2-HMAC-SHA256.
type Sealed struct {
	Salt       []byte `json:"salt"`
	Iterations int    `json:"iterations"`
	Nonce      []byte `json:"nonce"`
	Ciphertext []byte `json:"ciphertext"`
}

// Sealer encrypts secrets. It is immutable.
type Sealer struct {
	salt       []byte
	iterations int
	aead       cipher.AEAD
	nonceKey   []byte
}

// NewSealer derives a key, which is slow. The salt must differ between clusters, but need not be
// unpredictable.
func NewSealer(passphrase string, salt []byte, iterations int) (*Sealer, error) {
	master, err := pbkdf2.Key(sha256.New, passphrase, salt, iterations, sha256.Size)
	if err != nil {
		return nil, fmt.Errorf("derive the encryption key: %w", err)
	}
	block, err := aes.NewCipher(mac(master, []byte("encryption")))
	assert.That(err == nil, "a SHA-256 sum is a valid AES key")
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, fmt.Errorf("derive the encryption key: %w", err)
	}
	return &Sealer{salt, iterations, aead, mac(master, []byte("nonce"))}, nil
}

// Seal encrypts secrets. The nonce is a MAC of the plaintext, so it repeats only if that does.
func (s *Sealer) Seal(secrets *Secrets) *Sealed {
	plain, err := json.Marshal(secrets)
	assert.That(err == nil, "secrets have only plain fields")
	nonce := mac(s.nonceKey, plain)[:s.aead.NonceSize()]
	return &Sealed{s.salt, s.iterations, nonce, s.aead.Seal(nil, nonce, plain, nil)}
}

// Open decrypts the secrets. It is as slow as NewSealer, and may fail with ErrWrongKey.
func (s *Sealed) Open(passphrase string) (*Secrets, error) {
	if s.Iterations < 1 || s.Iterations > 100*SealIterations {
		return nil, fmt.Errorf("%w: %d iterations", ErrCorrupt, s.Iterations)
	}
	key, err := NewSealer(passphrase, s.Salt, s.Iterations)
	if err != nil {
		return nil, err
	}
	if len(s.Nonce) != key.aead.NonceSize() {
		return nil, fmt.Errorf("%w: a nonce of %d bytes", ErrCorrupt, len(s.Nonce))
	}
	plain, err := key.aead.Open(nil, s.Nonce, s.Ciphertext, nil)
	if err != nil {
		return nil, ErrWrongKey
	}
	secrets := new(Secrets)
	if json.Unmarshal(plain, secrets) != nil { // the error could quote a secret
		return nil, fmt.Errorf("%w: the secrets are not valid JSON", ErrCorrupt)
	}
	return secrets, nil
}

func mac(key, data []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	return h.Sum(nil)
}
