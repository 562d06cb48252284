package main

// bug is a known bug in a published version.
type bug struct {
	issue, summary string
	system         string
	buggy, fixed   string   // versions
	campaign       []string // arguments of chaosctl run that find it
}

func bugs() []bug {
	return []bug{
		{
			issue: "etcd-io/etcd#14370", summary: "a cluster with one node acknowledges writes before they are on its disk",
			system: "etcd", buggy: "3.5.0", fixed: "3.5.21",
			campaign: []string{
				"--nodes", "1", "--guarantees", "durable", // inserts do not exercise the guarantees about reads
				"--schedule", "slow_disk(node=primary,delay=300ms,for=1s) and power_cut with(workload=inserts)",
			},
		},
		{
			issue: "nats-io/nats-server#4710", summary: "replicas of a stream differ for ever after the leader was cut off",
			system: "nats", buggy: "2.9.10", fixed: "2.15.3",
			campaign: []string{"--fault", "partition(for=3s)"},
		},
	}
}
