package cases

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
)

// kafkaAuthorizer enables ACLs in Kafka, but still gives unauthenticated clients full access.
const kafkaAuthorizer = "super.users=User:ANONYMOUS\n" +
	"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// withAdmin calls use with a temporary admin client.
func withAdmin(address string, use func(admin *kadm.Client) error) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	return use(kadm.NewClient(client))
}

// configureAccess sets a quota, an ACL and a password.
func configureAccess(ctx context.Context, _ *suite.Suite, k *server.Broker) error {
	return withAdmin(k.Address, func(admin *kadm.Client) error {
		user, defaultID := "ann", (*string)(nil)
		quotas, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &user},
				{Type: "client-id", Name: defaultID}},
			Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1 << 20}}}})
		if err != nil {
			return err
		}
		passwords, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: user,
			Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "conformance"}})
		if err != nil {
			return err
		}
		entries, err := admin.CreateACLs(ctx, kadm.NewACLs().Topics("plain").Allow("User:ann").
			AllowHosts("*").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternPrefixed))
		if err != nil {
			return err
		}
		err = passwords.Error()
		for _, q := range quotas {
			err = errors.Join(err, q.Err)
		}
		for _, e := range entries {
			err = errors.Join(err, e.Err)
		}
		return err
	})
}

// describeAccess returns the broker's quotas, SCRAM credentials and ACLs as text.
func describeAccess(ctx context.Context, address string) (output string, err error) {
	err = withAdmin(address, func(admin *kadm.Client) error {
		quotas, err := admin.DescribeClientQuotas(ctx, false, nil)
		if err != nil {
			return err
		}
		passwords, err := admin.DescribeUserSCRAMs(ctx)
		if err != nil {
			return err
		}
		entries, err := admin.DescribeACLs(ctx, kadm.NewACLs().AnyResource().Allow().AllowHosts().
			Deny().DenyHosts().Operations().ResourcePatternType(kadm.ACLPatternAny))
		if err != nil {
			return err
		}
		for _, q := range quotas {
			output += fmt.Sprintln("quota of", q.Entity, q.Values)
		}
		for _, p := range passwords.Sorted() {
			output += fmt.Sprintln("password of", p.User, p.CredInfos, p.Err)
		}
		for _, e := range entries {
			output += fmt.Sprintln("access", e.Described, e.Err)
		}
		return nil
	})
	return output, err
}
