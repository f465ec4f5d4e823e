package nodelogin

import (
	"context"
	"fmt"
	"reflect"
	"sync"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// Logins holds the external logins of a node. It is safe for concurrent use.
type Logins struct {
	lifetime   context.Context
	byListener map[string]*login
}

// Open prepares a node's external logins, and adds goroutines to running that renew them until ctx
// is done. It fails for invalid settings or files, but does not wait for any service.
func Open(ctx context.Context, running *sync.WaitGroup, cluster *config.Cluster, log env.Log) (
	*Logins, error) {
	all := &Logins{ctx, map[string]*login{}}
	if cluster == nil {
		return all, nil
	}
	for _, own := range []struct {
		listener string
		login    *config.Login
	}{{cluster.Controllers.Name, cluster.ControllerLogin}, {cluster.Brokers, cluster.BrokerLogin}} {
		if own.login == nil || !own.login.External() {
			continue
		}
		if l := all.byListener[cluster.Controllers.Name]; l != nil &&
			reflect.DeepEqual(own.login, cluster.ControllerLogin) {
			all.byListener[own.listener] = l
			continue
		}
		s, err := newSource(own.login)
		if err != nil {
			return nil, fmt.Errorf("%s credentials for listener %s of other nodes: %w",
				own.login.Mechanism, own.listener, err)
		}
		l := newLogin(s, own.login.Mechanism, log)
		all.byListener[own.listener] = l
		running.Go(func() { s.Renew(ctx, l.renewals.report) })
	}
	return all, nil
}

// Bind returns the credentials for one loop. Any goroutine may call post, which must run its
// argument on the loop's thread between tasks, unless the loop has stopped.
func (all *Logins) Bind(post func(func()) bool) env.Credentials { return bound{all, post} }

type bound struct {
	*Logins
	post func(func()) bool
}

// Begin implements env.Credentials.
func (b bound) Begin(t *task.Task, listener string, to env.Address, deadline kafka.Instant) (
	env.Authentication, error) {
	l := b.byListener[listener]
	abandoned := make(chan struct{})
	defer close(abandoned)
	var result task.Future[env.Authentication]
	go func() { // ends with the task's wait, or after attemptTimeout
		a, err := l.begin(b.lifetime, abandoned, string(to))
		b.post(func() { result.Resolve(a, err) })
	}()
	a, err := result.Await(t, deadline, "credentials")
	if !result.Done() {
		err = fmt.Errorf("no response from %s yet: %w", l.service, err)
	}
	return a, err
}
