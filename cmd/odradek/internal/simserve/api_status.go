package simserve

import (
	"strings"

	"odradek/core/kafka"
	"odradek/sim/apprun"
	"odradek/sim/cluster"
)

// apiStatus is the body of every successful response. Its lists are never null.
type apiStatus struct {
	Seed      uint64      `json:"seed"`
	TimeMs    int64       `json:"time_ms"`
	Bootstrap string      `json:"bootstrap"`
	Brokers   []apiBroker `json:"brokers"`
	// Controller is a node ID, or -1.
	Controller    kafka.BrokerID `json:"controller"`
	Partitions    []apiPartition `json:"partitions"`
	Instances     []apiInstance  `json:"instances"`
	ActiveFaults  []string       `json:"active_faults"`
	PendingFaults []string       `json:"pending_faults"`
}

// apiBroker is the state of a broker. It is up while it accepts connections, even if it is paused.
type apiBroker struct {
	ID      kafka.BrokerID `json:"id"`
	Name    string         `json:"name"`
	Address string         `json:"address"`
	Up      bool           `json:"up"`
}

// apiPartition is the state of a partition in the newest metadata of any running broker.
type apiPartition struct {
	Topic     string `json:"topic"`
	Partition int    `json:"partition"`
	// Leader is a node ID, or -1.
	Leader kafka.BrokerID   `json:"leader"`
	ISR    []kafka.BrokerID `json:"isr"`
}

// apiInstance is the state of an instance of the application.
type apiInstance struct {
	Name      string `json:"name"`
	Running   bool   `json:"running"`
	Paused    bool   `json:"paused"`
	Connected bool   `json:"connected"`
	// Exits does not count the processes that a fault has ended.
	Exits int `json:"exits"`
}

// status requires the cluster's lock.
func (a *serveAPI) status() apiStatus {
	c := a.Run.Cluster
	active, pending := a.Run.Nemesis.Status()
	s := apiStatus{
		Seed:          a.Seed,
		TimeMs:        c.Now().Milliseconds(),
		Bootstrap:     strings.Join(a.Addresses, ","),
		Controller:    kafka.NoBroker,
		Partitions:    []apiPartition{},
		Instances:     []apiInstance{},
		ActiveFaults:  texts(active),
		PendingFaults: texts(pending),
	}
	for i, n := range c.Nodes {
		s.Brokers = append(s.Brokers,
			apiBroker{ID: n.ID, Name: n.Name(), Address: a.Addresses[i], Up: cluster.Serves(n)})
	}
	if n := c.Controller(); n != nil && n.Up() {
		s.Controller = n.ID
	}
	for topic := range c.Metadata().Topics() {
		for number, p := range topic.Partitions() {
			s.Partitions = append(s.Partitions, apiPartition{Topic: topic.Name, Partition: number,
				Leader: p.Leader, ISR: append([]kafka.BrokerID{}, p.ISR...)})
		}
	}
	for _, i := range a.Run.Apps.Instances {
		s.Instances = append(s.Instances, apiInstance{Name: i.Name, Running: i.Running(),
			Paused: i.Process.Paused(), Connected: i.Connected(), Exits: i.Exits})
	}
	return s
}

func texts(faults []apprun.Fault) []string {
	all := make([]string, len(faults))
	for i, f := range faults {
		all[i] = f.String()
	}
	return all
}
