package restore_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/client/admin/restore"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const passphrase = "sesame"

func withACLs() []nodetest.Option {
	return []nodetest.Option{nodetest.Setting(config.AuthorizerClass, config.StandardAuthorizer),
		nodetest.Setting("super.users", "User:ANONYMOUS")}
}

func (s *site) setPassword(user, password string, mechanism kadm.ScramMechanism) {
	results, err := s.admin.AlterUserSCRAMs(s.Context(), nil, []kadm.UpsertSCRAM{{User: user,
		Mechanism: mechanism, Iterations: 4096, Password: password}})
	suite.NoError(s, err, results.Error())
}

func (s *site) setQuota(user string, rate float64) {
	results, err := s.admin.AlterClientQuotas(s.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &user}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: rate}}}})
	suite.NoError(s, err)
	suite.NoError(s, results[0].Err)
}

func (s *site) setDefault(name, value string) {
	results, err := s.admin.AlterBrokerConfigs(s.Context(),
		[]kadm.AlterConfig{{Name: name, Value: &value}})
	suite.NoError(s, err)
	suite.NoError(s, results[0].Err)
}

// lostSecuredCluster returns the store of a cluster with every kind of metadata. Its secrets are
// sealed again with one iteration, so that opening them is quick.
func lostSecuredCluster(t *testing.T) string {
	old := start(t, t.TempDir(), append(withACLs(),
		nodetest.Setting(config.RemoteEncryptionKey, passphrase))...)
	old.CreateTopic("plain", 2, "retention.ms=12345678")
	old.setDefault("log.segment.bytes", "22222222")
	old.setDefault("message.max.bytes", "222222")
	for _, user := range []string{"ann", "bob"} {
		old.setQuota(user, 1e6)
		old.setPassword(user, "old", kadm.ScramSha256)
		old.setPassword(user, "old", kadm.ScramSha512)
	}
	_, err := old.admin.CreateACLs(t.Context(),
		kadm.NewACLs().Allow("User:ann").Topics("events").Clusters().Operations(kadm.OpDescribe).
			ResourcePatternType(kadm.ACLPatternLiteral))
	suite.NoError(old, err)
	old.createTiered("events", 2)
	old.produce(old.client, "events", 0, "a", "b")
	old.commit("g", "events", 0, 1)
	old.awaitUploads("events", offsetsTopic)
	old.eventually(func() error { return old.read(remote.BackupKey(1), new(remote.Backup)) })
	old.Kill()
	suite.NoError(old, old.inTask(t.Context(), func(t *task.Task, c *restore.Client) error {
		backup, err := c.Bucket.Backup(t, 1)
		if err != nil {
			return err
		}
		secrets, err := backup.Sealed.Open(passphrase)
		sealer, failed := remote.NewSealer(passphrase, []byte("salt"), 1)
		if err = errors.Join(err, failed); err != nil {
			return err
		}
		backup.Sealed = sealer.Seal(secrets)
		return c.Bucket.SwapBackup(t, &backup)
	}))
	return old.store
}

// describe summarizes the metadata that lostSecuredCluster sets.
func (s *site) describe() string {
	s.Helper()
	acls, err := s.admin.DescribeACLs(s.Context(), kadm.NewACLs().AnyResource().Allow().AllowHosts().
		Operations().ResourcePatternType(kadm.ACLPatternAny))
	suite.NoError(s, err)
	users, err := s.admin.DescribeUserSCRAMs(s.Context())
	suite.NoError(s, err)
	text := fmt.Sprintf("acls=%d ann=%d bob=%d", len(acls[0].Described),
		len(users["ann"].CredInfos), len(users["bob"].CredInfos))
	for _, user := range []string{"ann", "bob"} {
		quotas, err := s.admin.DescribeClientQuotas(s.Context(), true,
			[]kadm.DescribeClientQuotaComponent{{Type: "user", MatchName: &user}})
		for suite.NoError(s, err); len(quotas) > 0; quotas = nil {
			text += fmt.Sprintf(" quota=%.0f", quotas[0].Values[0].Value)
		}
	}
	configs, err := s.admin.DescribeTopicConfigs(s.Context(), "plain")
	suite.NoError(s, err)
	for _, name := range []string{"retention.ms", "segment.bytes", "max.message.bytes"} {
		for _, c := range configs[0].Configs {
			if c.Key == name {
				text += " " + c.MaybeValue()
			}
		}
	}
	return text
}

func TestWholeCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store := lostSecuredCluster(t)
	for name, test := range map[string]func(*testing.T, string){"existing": testExistingMetadata,
		"interrupted": testInterruptions, "open": testWithoutAuthorizer, "denied": testLockout,
		"unrelated": testUnrelatedBackup, "failed": testFailedUntieredTopic} {
		t.Run(name, func(t *testing.T) { test(t, copyStore(t, store)) })
	}
}

func testExistingMetadata(t *testing.T, store string) {
	s := start(t, store, withACLs()...)
	s.setPassword("bob", "new", kadm.ScramSha256)
	s.setQuota("bob", 2e6)
	s.setDefault("message.max.bytes", "333333")
	s.expectRejected(restore.Options{Passphrase: "wrong"}, "does not match")
	plan, err := s.plan(restore.Options{})
	suite.NoError(s, err)
	s.restore(restore.Options{})
	s.expectText(plan.Warnings, "without the encryption key", "stays 333333")
	s.expectText(plan.Effects(), "EMPTY: plain")
	s.expectText(s.describe(),
		"acls=2 ann=0 bob=1 quota=1000000 quota=2000000 12345678 22222222 333333")

	// A later run adds the secrets, but not what has been deleted since.
	_, err = s.admin.DeleteACLs(t.Context(), kadm.NewACLs().Clusters().Allow().AllowHosts().
		Operations().ResourcePatternType(kadm.ACLPatternAny))
	suite.NoError(s, err)
	s.expectText(s.restore(restore.Options{Passphrase: passphrase}).Warnings, "user bob exists")
	s.expectText(s.describe(), "acls=1 ann=2 bob=1")
	if plan := s.restore(restore.Options{Passphrase: passphrase}); plan.HasWork() {
		t.Errorf("a finished restore has work: %q", plan.Effects())
	}
}

// testFailedUntieredTopic checks that the next run creates the topic, and nothing else again.
func testFailedUntieredTopic(t *testing.T, store string) {
	s := start(t, store, withACLs()...)
	s.intercept = func(q kmsg.Request) {
		if q, ok := q.(*kmsg.CreateTopicsRequest); ok && q.Topics[0].Topic == "plain" {
			q.Topics[0].ReplicationFactor = 3
		}
	}
	_, err := s.try(t.Context(), restore.Options{BackupGeneration: 1})
	s.expectText(err, "create the untiered topic plain")
	s.expectText(s.describe(), "acls=2")
	_, err = s.admin.DeleteACLs(t.Context(), kadm.NewACLs().AnyResource().Allow().AllowHosts().
		Operations().ResourcePatternType(kadm.ACLPatternAny))
	suite.NoError(s, err)
	s.intercept = nil
	s.restore(restore.Options{BackupGeneration: 1})
	s.expectText(s.describe(), "acls=0", "12345678")
	if plan := s.restore(restore.Options{}); plan.HasWork() {
		t.Errorf("a finished restore has work: %q", plan.Effects())
	}
}

// testInterruptions stops a restore after each of its writes, and runs it again.
func testInterruptions(t *testing.T, store string) {
	options := restore.Options{Passphrase: passphrase}
	for stop, finished := 1, false; !finished; stop += suite.Size(3, 1) {
		t.Run(fmt.Sprint(stop), func(t *testing.T) {
			s := start(t, copyStore(t, store), withACLs()...)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			writes := 0
			s.wrote = func(t *task.Task) {
				if writes++; writes >= stop {
					cancel()
					t.Sleep(time.Hour)
				}
			}
			_, err := s.try(ctx, options)
			if finished, s.wrote = !errors.Is(err, context.Canceled), nil; finished {
				suite.NoError(s, err)
			}
			if plan := s.restore(options); plan.Generation != 2 {
				t.Errorf("the second run has generation %d", plan.Generation)
			}
			s.expectText(s.describe(),
				"acls=2 ann=2 bob=2 quota=1000000 quota=1000000 12345678 22222222 222222")
			s.expectOffsets("g", "events-0:1")
			s.expect("events", 0, "0:a", "1:b")
		})
	}
}

func testWithoutAuthorizer(t *testing.T, store string) {
	s := start(t, store)
	plan, err := s.plan(named("events"))
	suite.NoError(s, err)
	s.expectText(plan.Risks, "a restore by name restores none")
	s.expectText(s.restore(restore.Options{}).Objections, "no authorizer")
	plan, err = s.plan(restore.Options{})
	suite.NoError(s, err)
	s.expectText(plan.Objections, "no authorizer") // the ACLs are still to be restored
	s.awaitRestoredBackup(2)
	s.Kill()

	plan, err = start(t, store, withACLs()...).plan(restore.Options{})
	suite.NoError(s, err)
	s.expectText(plan.Warnings, "--backup-generation 1")
}

// testUnrelatedBackup loses a cluster that has only claimed the store, and so has no ACLs.
func testUnrelatedBackup(t *testing.T, store string) {
	between := start(t, store)
	between.claim()
	between.createTiered("other", 1)
	between.eventually(func() error { return between.read(remote.BackupKey(2), new(remote.Backup)) })
	between.Kill()

	s := start(t, store, withACLs()...)
	plan, err := s.plan(restore.Options{})
	suite.NoError(s, err)
	s.expectText(plan.Objections, "topic events is from generation 1")
	if plan = s.restore(restore.Options{BackupGeneration: 1}); len(plan.Objections) > 0 {
		t.Errorf("got %q", plan.Objections)
	}
	s.expectText(s.describe(), "acls=2")
}

// testLockout restores as a user to whom the restored ACLs give nothing. Most of its requests are
// forwarded to the active controller.
func testLockout(t *testing.T, store string) {
	s := start(t, store, append(withACLs(), nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Nodes(3),
		nodetest.Setting("allow.everyone.if.no.acl.found", "true"),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"),
		nodetest.Setting("listener.name.sasl_plaintext.plain.sasl.jaas.config",
			`org.apache.kafka.common.security.plain.PlainLoginModule required user_eve="pw";`))...)
	s.client = s.connect(kgo.SASL(plain.Auth{User: "eve", Pass: "pw"}.AsMechanism()))
	options := restore.Options{Passphrase: passphrase}
	_, err := s.try(t.Context(), options)
	s.expectText(err, "TOPIC_AUTHORIZATION_FAILED", "grant yourself the missing permissions")
	_, err = kadm.NewClient(s.client).CreateACLs(t.Context(), kadm.NewACLs().Allow("User:eve").
		Topics("events").Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral))
	suite.NoError(s, err)
	s.eventually(func() error { // a broker may not have the ACL yet
		_, err := s.try(t.Context(), options)
		t.Log(err)
		return err
	})

	ann := s.connect(kgo.SASL(scram.Auth{User: "ann", Pass: "old"}.AsSha512Mechanism()))
	s.eventually(func() error { return ann.Ping(t.Context()) })
}
