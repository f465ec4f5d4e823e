package cases

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

const (
	// groupKillCount is the number of kills in groups/kill-9.
	groupKillCount = 5
	// killDelayMax bounds the random delay from the first commit after a restart to the next kill, so
	// that kills interrupt different group operations.
	killDelayMax = 500 * time.Millisecond
	// groupProgressTimeout is how long a group may take to commit again after a kill. Its members must
	// reconnect, and a session may have to expire first.
	groupProgressTimeout = 45 * time.Second
)

// killUnderGroups repeatedly kills the broker while groups of both protocols consume. No committed
// offset may be lost, and every record must be consumed.
func killUnderGroups(ctx context.Context, s *suite.Suite) error {
	if s.Broker == nil {
		return suite.ErrExternal
	}
	programs, err := s.MemberPrograms(ctx)
	if err != nil {
		return err
	}
	var runs []*groupRun
	for _, protocol := range []string{clients.Classic, clients.Consumer} {
		if protocol == clients.Consumer && !s.ConsumerProtocol {
			fmt.Fprintln(s.Out, "      only a classic group: the broker does not serve the other protocol")
			continue
		}
		r, err := newGroupRun(ctx, s)
		if err != nil {
			return err
		}
		defer r.close()
		runs = append(runs, r)
		if err := r.joinAll(crashTestPrograms(programs, protocol), protocol); err != nil {
			return err
		}
	}
	for _, r := range runs {
		if err := r.awaitStable(ctx); err != nil {
			return err
		}
	}
	random := rand.New(rand.NewPCG(7, 8))
	for kill := range groupKillCount {
		for _, r := range runs {
			if err := r.awaitProgress(ctx); err != nil {
				return fmt.Errorf("after %d kills: %w", kill, err)
			}
		}
		if !wait.Sleep(ctx, time.Duration(random.Int64N(int64(killDelayMax)))) {
			return ctx.Err()
		}
		s.Broker.Kill()
		if err := s.Broker.Start(ctx); err != nil {
			return fmt.Errorf("kill %d: %w", kill+1, err)
		}
	}
	var failed []error
	for _, r := range runs {
		failed = append(failed, r.awaitProgress(ctx))
		if err := r.finish(ctx); err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", r.group, err))
		}
	}
	return errors.Join(failed...)
}

// crashTestPrograms chooses two programs that support the protocol, different ones if possible.
func crashTestPrograms(
	programs []*clients.MemberProgram, protocol string,
) []*clients.MemberProgram {
	const members = 2
	all := slices.DeleteFunc(supporting(programs, protocol),
		func(p *clients.MemberProgram) bool { return p.DropsRecord || p.Silent })
	// Prefer franz-go, and then a client in another language.
	slices.SortStableFunc(all, func(a, b *clients.MemberProgram) int {
		return crashTestRank(a.Name) - crashTestRank(b.Name)
	})
	for len(all) < members {
		all = append(all, all[0])
	}
	return all[:members]
}

func crashTestRank(name string) int {
	if i := slices.Index([]string{"franz-go", "confluent-kafka", "java"}, name); i >= 0 {
		return i
	}
	return 3
}

// awaitProgress waits until the committed offsets have advanced since the previous call.
func (r *groupRun) awaitProgress(ctx context.Context) error {
	err := wait.For(ctx, suite.PollInterval, groupProgressTimeout, func() error {
		o, err := r.fetchOffsets(ctx)
		if err != nil {
			return err
		}
		total := int64(0)
		for _, offset := range o.Offsets {
			total += int64(offset)
		}
		if total <= r.committed {
			return fmt.Errorf("committed offsets are stuck at %d", total)
		}
		r.committed = total
		return nil
	})
	if err != nil {
		err = fmt.Errorf("%s makes no progress: %w%s", r.group, err, r.memberOutput())
	}
	return err
}
