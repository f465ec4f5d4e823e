package cases

import (
	"context"
	"fmt"
	"slices"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
)

// groupCases run franz-go, sarama, kcat, confluent-kafka, kafka-python, kafkajs and the Java
// consumers in one group. Each member prints its assignments, records and commits, and package
// history checks the combined output. -keep DIR saves that output.
func groupCases() []suite.Case {
	all := []suite.Case{
		{Name: "groups/mixed", Run: mixedGroup},
		{Name: "groups/upgrade", Run: upgradedGroup},
		{Name: "groups/kill-9", Run: killUnderGroups},
	}
	return append(all, groupToolCases()...)
}

var errNoConsumerProtocol = fmt.Errorf("%w: the broker does not serve the consumer protocol",
	suite.ErrSkip)

// supporting returns the programs that support a group protocol.
func supporting(programs []*clients.MemberProgram, protocol string) []*clients.MemberProgram {
	var all []*clients.MemberProgram
	for _, p := range programs {
		if slices.Contains(p.Protocols, protocol) {
			all = append(all, p)
		}
	}
	return all
}

// mixedGroup runs every client in one classic group with the range assignor, which they all
// support. Members join, are killed and leave.
func mixedGroup(ctx context.Context, s *suite.Suite) error {
	programs, err := s.MemberPrograms(ctx)
	if err != nil {
		return err
	}
	if len(programs) < 2 {
		return fmt.Errorf("%w: there is no second client to mix", suite.ErrSkip)
	}
	r, err := newGroupRun(ctx, s)
	if err != nil {
		return err
	}
	defer r.close()
	if err := r.joinAll(programs, clients.Classic); err != nil {
		return err
	}
	if err := r.awaitStable(ctx); err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "      members of %s\n", programNames(programs))
	// Kill one member, stop another, and start two new ones. Any client may be the group leader that
	// computes the assignment.
	left, killed := r.members[0], r.members[len(r.members)-1]
	if i := slices.IndexFunc(r.members,
		func(m *clients.Member) bool { return m.Program.DropsRecord }); i > 0 {
		killed = r.members[i]
	}
	killed.Kill()
	if err := left.Stop(); err != nil {
		return err
	}
	replacements := []*clients.MemberProgram{left.Program, killed.Program}
	if err := r.joinAll(replacements, clients.Classic); err != nil {
		return err
	}
	if err := r.awaitStable(ctx); err != nil {
		return fmt.Errorf("after %s was killed and %s left: %w", killed.Name, left.Name, err)
	}
	// Stop the original members, so that the two new ones own all partitions.
	for _, m := range r.live()[:len(r.live())-2] {
		if err := m.Stop(); err != nil {
			return err
		}
	}
	if err := r.awaitStable(ctx); err != nil {
		return fmt.Errorf("after all but two left: %w", err)
	}
	return r.finish(ctx)
}

func programNames(programs []*clients.MemberProgram) string {
	text := ""
	for i, p := range programs {
		if i > 0 {
			text += ", "
		}
		text += p.Name
	}
	return text
}

// upgradedGroup converts a classic group to the consumer protocol (KIP-848) and back, by replacing
// its members one at a time.
func upgradedGroup(ctx context.Context, s *suite.Suite) error {
	programs, err := s.MemberPrograms(ctx)
	if err != nil {
		return err
	}
	if !s.ConsumerProtocol {
		return errNoConsumerProtocol
	}
	r, err := newGroupRun(ctx, s)
	if err != nil {
		return err
	}
	defer r.close()
	classic := slices.DeleteFunc(supporting(programs, clients.Classic),
		func(p *clients.MemberProgram) bool { return p.DropsRecord })
	classic = classic[:min(len(classic), upgradeMembers)]
	if err := r.joinAll(classic, clients.Classic); err != nil {
		return err
	}
	if err := r.awaitType(ctx, clients.Classic); err != nil {
		return err
	}
	consumer := supporting(programs, clients.Consumer)
	if err := r.replace(ctx, consumer, clients.Consumer); err != nil {
		return fmt.Errorf("upgrade: %w", err)
	}
	if err := r.replace(ctx, classic[:min(len(classic), len(consumer))], clients.Classic); err != nil {
		return fmt.Errorf("downgrade: %w", err)
	}
	return r.finish(ctx)
}

// upgradeMembers is the number of different clients in upgradedGroup. Each one lengthens the case.
const upgradeMembers = 3

// replace replaces the group's members one at a time. For each program, it starts a member with the
// given protocol and stops an old member. No old member remains at the end.
func (r *groupRun) replace(
	ctx context.Context, programs []*clients.MemberProgram, protocol string,
) error {
	older := r.live()
	for i, p := range programs {
		if _, err := r.join(p, protocol); err != nil {
			return err
		}
		if err := r.awaitType(ctx, clients.Consumer); err != nil {
			return fmt.Errorf("after a %s of the %s protocol joined: %w", p.Name, protocol, err)
		}
		// The last new member replaces all remaining old ones.
		leave := older[i:min(i+1, len(older))]
		if i == len(programs)-1 {
			leave = older[min(i, len(older)):]
		}
		for _, m := range leave {
			if err := m.Stop(); err != nil {
				return err
			}
		}
	}
	if err := r.awaitType(ctx, protocol); err != nil {
		return fmt.Errorf("with members of the %s protocol only: %w", protocol, err)
	}
	return nil
}

// awaitType waits until the group is stable, and checks its type.
func (r *groupRun) awaitType(ctx context.Context, want string) error {
	if err := r.awaitStable(ctx); err != nil {
		return err
	}
	description, err := r.describe(ctx)
	if err == nil && description.groupType != want {
		err = fmt.Errorf("group type is %s, want %s", description.groupType, want)
	}
	return err
}
