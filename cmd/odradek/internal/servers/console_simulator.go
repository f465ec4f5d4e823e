package servers

import (
	"os"

	"odradek/cmd/odradek/internal/console"
	"odradek/sim/campaign"
)

var workloadDescriptions = map[string]string{
	campaign.Mixed:        "The seed chooses from all kinds of clients.",
	campaign.Transactions: "Transactional producers and read_committed consumers.",
	campaign.Model:        "Responses checked against a model of Kafka. For 1 node.",
	campaign.Replication:  "A producer and a consumer during reassignments.",
	campaign.Failover:     "Leader changes at critical moments.",
	campaign.Queues:       "Share groups and streams groups.",
	campaign.Disks:        "Failing disks, and replicas that move between them.",
	campaign.LostWrites:   "A disk that silently loses and misdirects writes. For 3 or 5 nodes.",
	campaign.IOErrors:     "I/O errors at every call site of one broker.",
	campaign.Races:        "Late messages between shards, and slow disks and links.",
	campaign.Requests:     "Generated requests of every API, many of them invalid.",
	campaign.Healing:      "Lost nodes and full disks, which the controller repairs. For 5 nodes.",
	campaign.CrashImages:  "Recovery from a crash at hundreds of disk operations.",
}

// simulatorOptions lets the console run simulations with this binary.
func simulatorOptions() console.SimulatorOptions {
	executable, err := os.Executable()
	if err != nil {
		executable = os.Args[0]
	}
	options := console.SimulatorOptions{Executable: executable}
	for _, name := range campaign.Workloads() {
		options.Workloads = append(options.Workloads,
			console.SimulatorWorkload{Name: name, Description: workloadDescriptions[name]})
	}
	return options
}
